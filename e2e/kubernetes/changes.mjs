/** Follows the API server by watches. To ask it all the time instead took a tenth of a processor. */
import { request } from 'node:https';
import { pause } from '../harness/program.mjs';

/** How long a look may be left out although no watch has told of anything. */
const QUIET_MS_MAX = 10_000;

export class Changes {
  #control;
  #paths;
  /** Those that are open, by their paths. */
  #watches = new Map();
  #hasNews = true;
  #isWanted = true;
  #following;

  /**
   * Has `look` called at once, and again when something has changed.
   *
   * @param {{url: string, caPem: string, adminToken: string}} control
   * @param {string[]} paths of the lists that `look` reads
   * @param {number} restMs between two looks, at least
   * @param {() => Promise<void>} look does not throw
   */
  constructor(control, paths, restMs, look) {
    this.#control = control;
    this.#paths = paths;
    this.#following = this.#follow(restMs, look);
  }

  /** Asks for one more look. */
  lookAgain = () => {
    this.#hasNews = true;
  };

  async #follow(restMs, look) {
    let lookedMs = 0;
    while (this.#isWanted) {
      for (const path of this.#paths) if (!this.#watches.has(path)) this.#watch(path);
      if (this.#hasNews || performance.now() - lookedMs > QUIET_MS_MAX) {
        this.#hasNews = false;
        lookedMs = performance.now();
        await look();
      }
      await pause(restMs);
    }
  }

  /** Its beginning and its end are news, too: nobody tells what happens between two watches. */
  #watch(path) {
    const { url, caPem: ca, adminToken } = this.#control;
    const address = new URL(path, url);
    address.searchParams.set('watch', 'true');
    const watch = request(address, { ca, agent: false, headers: { authorization: `Bearer ${adminToken}` } });
    this.#watches.set(path, watch);
    watch.once('response', (events) => {
      this.lookAgain();
      events.on('data', this.lookAgain);
    });
    watch.on('error', this.lookAgain);
    watch.once('close', () => {
      this.#watches.delete(path);
      this.lookAgain();
    });
    watch.end();
  }

  async stop() {
    this.#isWanted = false;
    await this.#following;
    for (const watch of this.#watches.values()) watch.destroy();
  }
}
