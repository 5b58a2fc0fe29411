/** A read on a new TLS connection, from the two clients of the fleet benchmark. They use different key exchanges. */
import assert from 'node:assert/strict';
import { clientCommand, connectionsOf, startClient } from '../../fleet/clients.mjs';
import { smallSecret } from './fixtures.mjs';

/** @param {(cluster: object, job: object) => string[]} commandOf */
const connecting = (name, commandOf) => ({
  name,
  clients: 1,
  isRate: true,
  longer: 2,
  async prepare(server) {
    await server.once(smallSecret);
    const file = server.writeFile('connect.tsv', ['GET', '/v1/kv/data/small', server.token, ''].join('\t'));
    const job = { url: server.url, file, connections: connectionsOf('connect'), timeoutSeconds: 30 };
    return async (_count, seconds) => {
      const { requests, failed } = await startClient(commandOf(server.cluster, { ...job, seconds })).result;
      assert.ok(requests > 0);
      assert.equal(failed, 0);
      return requests;
    };
  },
});

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  connecting('connect-go', (cluster, job) => clientCommand(cluster, 'connect', job)),
  connecting('connect-wrk', (cluster, job) => {
    // wrk takes whole seconds.
    const [wrk, ...args] = clientCommand(cluster, 'read', { ...job, seconds: Math.ceil(job.seconds) });
    return [wrk, '--header', 'Connection: close', ...args];
  }),
];
