/** The inspector protocol of a server that a test or benchmark has started with `INSPECT`. */
import { once } from 'node:events';
import { eventually } from './program.mjs';

/** For `COFFER_NODE_OPTIONS`. The server logs the port. */
export const INSPECT = '--inspect=127.0.0.1:0';

/**
 * @param {{log: string}} server
 * @returns {Promise<{call: (method: string, params?: object) => Promise<object>, close: () => void}>}
 */
export async function connectInspector(server) {
  const url = await eventually('an inspector', async () => /Debugger listening on (ws:\S+)/.exec(server.log)?.[1]);
  const socket = new WebSocket(url);
  const closed = once(socket, 'close').then(() => ({ error: { message: 'the inspector has disconnected' } }));
  await Promise.race([once(socket, 'open'), closed]);
  const pending = [];
  socket.onmessage = ({ data }) => {
    const message = JSON.parse(data);
    pending[message.id]?.(message);
  };
  return {
    async call(method, params) {
      const { promise, resolve } = Promise.withResolvers();
      socket.send(JSON.stringify({ id: pending.push(resolve) - 1, method, params }));
      const { result, error } = await Promise.race([promise, closed]);
      if (error) throw new Error(`${method}: ${error.message}`);
      return result;
    },
    close: () => socket.close(),
  };
}
