/**
 * Steps as text, one to a line: `rotate-role role=pair namespace=red node=1 during=kill-leader at=call-2 lasts=3`.
 *
 * @typedef {object} Step An action or a disturbance, with its own arguments and these.
 * @property {string} name
 * @property {string} [namespace] by default the root namespace
 * @property {string} [node] which node gets the first request
 * @property {string} [during] a disturbance that begins within the action
 * @property {string} [at] when it begins: after so many turns of the event loop, or boundaries of calls to other systems
 * @property {string} [lasts] for how many further steps
 */
import { DISTURBANCES } from './disturbances/index.mjs';
import { ACTIONS } from './features/index.mjs';

const WITHIN = Object.keys(DISTURBANCES).filter((name) => DISTURBANCES[name].canInterrupt || DISTURBANCES[name].around);

/** The values of the arguments that any step may have. */
export const COMMON_ARGUMENTS = {
  namespace: ['red'],
  node: ['0', '1', '2'],
  during: WITHIN,
  at: [...[0, 1, 2, 3, 5, 8, 13, 21].map((turns) => `turn-${turns}`), ...[0, 1, 2, 3, 4, 5, 7].map((n) => `call-${n}`)],
  lasts: ['1', '3', '8', '20'],
};

/** @param {string} disturbance @param {string} action */
export function canBeginWithin(disturbance, action) {
  const { within = [action] } = DISTURBANCES[disturbance];
  const isDivisible = Object.hasOwn(ACTIONS, action) && !ACTIONS[action].isAtomic;
  return isDivisible && WITHIN.includes(disturbance) && within.includes(action);
}

/** @param {Step} step */
export const formatStep = ({ name, ...values }) =>
  [name, ...Object.entries(values).map(([key, value]) => `${key}=${value}`)].join(' ');

/** @param {string} line @returns {Step} @throws for an unknown name or value, and for a missing argument */
export function parseStep(line) {
  const [name, ...words] = line.trim().split(/\s+/);
  const table = [ACTIONS, DISTURBANCES].find((rows) => Object.hasOwn(rows, name));
  if (!table || table[name].around) throw new Error(`"${line}": no step is named "${name}"`);
  const own = table[name].args ?? {};
  const allowed = new Map(Object.entries({ ...COMMON_ARGUMENTS, ...own }));
  const values = Object.fromEntries(words.map((word) => word.split('=')));
  for (const key of new Set([...Object.keys(own), ...Object.keys(values)])) {
    if (!allowed.has(key)) throw new Error(`"${line}": unknown argument "${key}"`);
    if (!allowed.get(key).includes(values[key]))
      throw new Error(`"${line}": ${key}: expected one of ${allowed.get(key).join(', ')}`);
  }
  const { within = [name] } = DISTURBANCES[values.during] ?? {};
  if (!within.includes(name)) throw new Error(`"${line}": ${values.during} begins only within ${within.join(', ')}`);
  if (values.during && !canBeginWithin(values.during, name))
    throw new Error(`"${line}": nothing begins within ${name}`);
  if (values.at && !values.during) throw new Error(`"${line}": at needs during`);
  return { name, ...values };
}

/** @param {Step[]} steps @throws for one that cannot run with real processes */
export function requireRealSteps(steps) {
  for (const step of steps) {
    const name = [step.name, step.during].find((each) => (ACTIONS[each] ?? DISTURBANCES[each])?.isSimulatedOnly);
    if (name) throw new Error(`"${formatStep(step)}": ${name} needs the simulated world: leave it out, or drop --real`);
  }
}

/** @param {string} text with line breaks or semicolons between the steps @returns {Step[]} */
export const parseSteps = (text) =>
  text
    .split(/[;\n]/)
    .filter((line) => line.trim() !== '')
    .map(parseStep);
