/** Kills nodes of the test's process in the middle of a migration. */
import { once } from 'node:events';
import { MIGRATIONS } from '../../../libs/node/dist/index.js';

/** A migration knows its node only by the clock, so each node that is killed has its own. */
const pendingByClock = new Map();

/** Never returns: it reports the point, and throws once the node has stopped. */
async function stall({ signal }, pending, hasWritten) {
  pending.resolve(hasWritten);
  if (!signal.aborted) await once(signal, 'abort');
  throw signal.reason;
}

/** Stalls after the first write, or else at the migration's end, before that is recorded. */
async function runPartly(run, context, pending) {
  const { transactor } = context.services;
  const commit = transactor.run.bind(transactor);
  transactor.run = async (body, ...rest) => {
    let hasWritten = false;
    const watchedBody = async (transaction) => {
      const result = await body(transaction);
      hasWritten = transaction.dirty;
      return result;
    };
    const result = await commit(watchedBody, ...rest);
    return hasWritten ? stall(context, pending, true) : result;
  };
  await run(context);
  await stall(context, pending, false);
}

for (const migration of MIGRATIONS) {
  const { name, run } = migration;
  migration.run = (context) => {
    const pending = pendingByClock.get(context.clock);
    if (pending?.name !== name) return run(context);
    pendingByClock.delete(context.clock);
    return runPartly(run, context, pending);
  };
}

/**
 * Unseals a node, kills it during a migration, and starts it again, sealed.
 *
 * @param {import('../../harness/cluster.mjs').Cluster} cluster of one node, whose `runtime` has a clock of its own
 * @param {string} name of the migration
 * @returns {Promise<boolean>} whether the migration had written anything
 */
export async function killDuring(cluster, name) {
  const [node] = cluster.nodes;
  const { promise: stalled, resolve } = Promise.withResolvers();
  pendingByClock.set(cluster.runtime(node).clock, { name, resolve });
  // The response may wait for the migration, and then the connection breaks.
  const unsealed = Promise.allSettled([cluster.request(node, 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } })]);
  const hasWritten = await stalled;
  await cluster.kill(node);
  await unsealed;
  await cluster.launch(node);
  return hasWritten;
}
