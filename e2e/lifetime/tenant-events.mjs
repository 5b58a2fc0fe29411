/**
 * The events within a namespace: locks and mount moves.
 *
 * @typedef {import('./world.mjs').World} World
 */
import { eventually } from '../harness/program.mjs';
import { checkLock } from './checks.mjs';
import { unlessUnconfirmed } from './work.mjs';

/** @param {World} world @param {string} namespace */
export async function namespaceLock(world, namespace) {
  await unlockAll(world);
  const tenant = world.tenant(namespace);
  const isAcknowledged = await unlessUnconfirmed(() =>
    world.tenant().once('POST', `sys/namespaces/api-lock/lock/${namespace}`),
  );
  tenant.record({ kind: 'lock', name: 'api', value: true, isConfirmed: isAcknowledged && tenant.confirms });
}

/** Checks that each lock has held, and lifts it. @param {World} world */
export async function unlockAll(world) {
  for (const tenant of world.tenants().filter(({ isLocked }) => isLocked)) {
    await checkLock(tenant);
    await unlessUnconfirmed(() => world.tenant().once('POST', `sys/namespaces/api-lock/unlock/${tenant.namespace}`));
    tenant.record({ kind: 'lock', name: 'api', value: false });
  }
}

/** A change of leader aborts a move, which is then started again. @param {World} world @param {string} type */
export async function mountMove(world, type, random) {
  const tenant = random.pick(world.tenants().filter(({ isLocked }) => !isLocked));
  const [from, to] = [tenant.mount(type), `${type}-${world.newName()}`];
  await eventually(`${from} moves to ${to}`, async () => {
    const mounts = await tenant.read('sys/mounts');
    const source = mounts[`${from}/`];
    if (source && !source.tainted) await unlessUnconfirmed(() => tenant.request('POST', 'sys/remount', { from, to }));
    return !source && mounts[`${to}/`] && !mounts[`${to}/`].tainted;
  });
  tenant.record({ kind: 'mount', name: type, value: to });
}
