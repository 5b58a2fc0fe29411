/** What the runs have reached. An action counts only if it had something to act on. */
import { REJECTED } from './client.mjs';
import { DISTURBANCES } from './disturbances/index.mjs';
import { ACTIONS, FEATURES } from './features/index.mjs';
import { canBeginWithin } from './steps.mjs';

/** Even an action that depends on several others succeeds long before this. */
const ATTEMPTS_WITHOUT_SUCCESS_MAX = 80;

/** The disturbances in the table of pairs. */
export const PAIRED = Object.keys(DISTURBANCES).filter((name) => !DISTURBANCES[name].isRoutine);

/** @param {import('./features/index.mjs').Feature} feature @param {string} disturbance */
export const canMeet = ({ actions }, disturbance) =>
  !DISTURBANCES[disturbance].around || Object.keys(actions).some((action) => canBeginWithin(disturbance, action));

export class Coverage {
  runs = 0;
  steps = 0;
  #succeeded = new Set();
  /** @type {Map<string, number>} by action */
  #attempts = new Map();
  /** @type {Map<string, number>} by feature and disturbance */
  #pairs = new Map();
  /** @type {Map<string, Set<string>>} by feature that has acted in this run: the events since its last action */
  #eventsSince = new Map();

  beginRun() {
    this.runs++;
    this.#eventsSince.clear();
  }

  /**
   * @param {string} action
   * @param {false | 'rejected' | void} outcome
   * @param {string[]} disturbances that lasted, or began within it
   */
  acted(action, outcome, disturbances) {
    this.#attempts.set(action, (this.#attempts.get(action) ?? 0) + 1);
    if (outcome === false) return;
    if (outcome !== REJECTED) this.#succeeded.add(action);
    const { feature } = ACTIONS[action];
    this.#eventsSince.set(feature, new Set());
    for (const disturbance of new Set(disturbances)) this.#count(feature, disturbance);
  }

  /** An event, such as a restore, meets each feature that has acted since it last happened. @param {string} event */
  happened(event) {
    for (const [feature, events] of this.#eventsSince) {
      if (!events.has(event)) this.#count(feature, event);
      events.add(event);
    }
  }

  /** Those that have failed so often that the invariants about them hold vacuously. */
  get futileActions() {
    return this.unreachedActions.filter((name) => this.#attempts.get(name) >= ATTEMPTS_WITHOUT_SUCCESS_MAX);
  }

  get unreachedActions() {
    return Object.keys(ACTIONS).filter((name) => !this.#succeeded.has(name));
  }

  /** @returns {string} how often each feature has met each disturbance, as a table in Markdown */
  describePairs() {
    const cellOf = (feature, name) =>
      canMeet(feature, name) ? (this.#pairs.get(`${feature.name} ${name}`) ?? 0) : 'n/a';
    const body = FEATURES.map((feature) => [feature.name, ...PAIRED.map((name) => cellOf(feature, name))]);
    const rows = [['feature', ...PAIRED], ['-', ...PAIRED.map(() => '-:')], ...body];
    const counts = body.flat().filter(Number.isInteger);
    const summary = `${counts.filter((count) => count > 0).length} of ${counts.length} possible pairs were reached`;
    return `${rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}\n\n${summary}`;
  }

  #count(feature, disturbance) {
    const key = `${feature} ${disturbance}`;
    this.#pairs.set(key, (this.#pairs.get(key) ?? 0) + 1);
  }
}
