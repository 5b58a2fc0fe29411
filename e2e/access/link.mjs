/** The connections between the nodes, which a test can pause. Unlike the proxy of e2e/chaos, it needs no process IDs. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { freePort } from '../harness/program.mjs';

export class Link {
  #servers = [];
  /** @type {(() => void)[] | undefined} */
  #delayed;

  /** @param {number} target a node's cluster port @returns {Promise<number>} the port that the node advertises */
  async proxy(target) {
    const server = createServer({ noDelay: true }, (inbound) => {
      const outbound = connect({ port: target, host: '127.0.0.1', noDelay: true });
      this.#forward(inbound, outbound);
      this.#forward(outbound, inbound);
    });
    this.#servers.push(server);
    const port = await freePort();
    await once(server.listen(port, '127.0.0.1'), 'listening');
    return port;
  }

  #forward(from, to) {
    from.on('data', (chunk) => (this.#delayed ? this.#delayed.push(() => to.write(chunk)) : to.write(chunk)));
    from.on('error', () => to.destroy());
    from.on('close', () => to.end());
  }

  pause() {
    this.#delayed ??= [];
  }

  resume() {
    for (const write of this.#delayed ?? []) write();
    this.#delayed = undefined;
  }

  close() {
    for (const server of this.#servers) server.close();
  }
}
