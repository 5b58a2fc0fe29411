/** Events, from a write until all subscribers have it. */
import { EventEmitter, once } from 'node:events';
import WebSocket from 'ws';
import { NOT_IN_VAULT, smallSecret } from './fixtures.mjs';

const DELIVERY_TIMEOUT_MS = 60_000;
const SUBSCRIBER_RULES = `
path "sys/events/subscribe/*" { capabilities = ["read"] }
path "kv/data/announced/*" {
  capabilities          = ["list", "subscribe"]
  subscribe_event_types = ["kv*"]
}`;

/** @returns a socket, and an emitter on which each event has the name of its secret's path */
async function subscribe(server, token) {
  const url = `${server.url.replace('https', 'wss')}/v1/sys/events/subscribe/kv-v2/data-write?json=true`;
  const socket = new WebSocket(url, { ca: server.cluster.ca, headers: { 'X-Vault-Token': token } });
  const writes = new EventEmitter();
  socket.on('message', (message) => writes.emit(JSON.parse(message).data.event.metadata.path));
  await once(socket, 'open');
  return { socket, writes };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'events-10-subscribers',
    cofferOnly: NOT_IN_VAULT,
    async prepare(server, data) {
      await server.once(smallSecret);
      await server.write('sys/policies/acl/subscriber', { policy: SUBSCRIBER_RULES });
      const { client_token: token } = await server.createToken({ policies: ['subscriber'] });
      const subscribers = await Promise.all(Array.from({ length: data.size(10) }, () => subscribe(server, token)));
      return {
        async run(count) {
          const path = `kv/data/announced/${count}`;
          const signal = AbortSignal.timeout(DELIVERY_TIMEOUT_MS);
          const deliveries = subscribers.map(({ writes }) => once(writes, path, { signal }));
          await Promise.all([server.write(path, { data: { password: data.word(count) } }), ...deliveries]);
        },
        async after() {
          for (const { socket } of subscribers) socket.terminate();
        },
      };
    },
  },
];
