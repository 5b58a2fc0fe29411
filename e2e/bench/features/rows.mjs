/** All rows, in the order in which they run. */
import { rows as agent } from './rows/agent.mjs';
import { rows as cli } from './rows/cli.mjs';
import { rows as floors } from './rows/floors.mjs';
import { rows as kv } from './rows/kv.mjs';
import { rows as pki } from './rows/pki.mjs';
import { rows as ssh } from './rows/ssh.mjs';
import { rows as store } from './rows/store.mjs';
import { rows as transit } from './rows/transit.mjs';
import { rows as certificateLogins } from './rows/certificate-logins.mjs';

/** @typedef {import('./server.mjs').Server} Server */
/** @typedef {import('./data.mjs').SeededData} SeededData */

/**
 * Does the work once, and throws unless the response is right. `count` numbers the calls on one server. A client
 * program that sends many requests runs for `seconds`, and returns their number.
 *
 * @typedef {(count: number, seconds: number) => Promise<unknown>} Run
 */

/**
 * @typedef {object} Operation
 * @property {Run} run
 * @property {() => Promise<unknown>} [before] untimed work before each turn
 * @property {() => Promise<unknown>} [after] untimed checks and cleanup after the last turn
 * @property {() => number} [cpuMs] the CPU time so far, if another process than the server does the work
 */

/**
 * @typedef {object} Row
 * @property {string} name begins with its area, and states its sizes at scale 1
 * @property {(server: Server, data: SeededData) => Promise<Run | Operation>} prepare
 * @property {string} [covers] the built-in type that it measures: `secrets/TYPE` or `auth/TYPE`
 * @property {number} [clients] how many repeat the operation, 8 by default; with 1, the table shows a time
 * @property {boolean} [isRate] the table shows a rate, though there is one client
 * @property {number} [runs] so many single runs without a warm-up replace the rounds
 * @property {number} [longer] multiplies the length of a round, for work whose time varies much
 * @property {string} [cofferOnly] why other programs do not run it
 * @property {number} [goalMs] the time that it should stay below
 * @property {string} [floor] the row that measures what no implementation on Node can avoid
 * @property {boolean} [isFloor] it uses no server
 */

/**
 * The store's rows come first, while all servers hold the same data. Certificate logins come last, because a server
 * with that auth method may ask each later connection for a certificate.
 *
 * @type {Row[]}
 */
export const ROWS = [store, floors, kv, transit, pki, ssh, cli, agent, certificateLogins].flat();
