/**
 * Generates and shrinks sequences of steps. Each sequence draws on only some features and disturbances, so that these
 * meet often (swarm testing).
 *
 * @import {Step} from './steps.mjs'
 */
import * as fc from 'fast-check';
import { DISTURBANCES } from './disturbances/index.mjs';
import { ACTIONS, FEATURES } from './features/index.mjs';
import { COMMON_ARGUMENTS, canBeginWithin } from './steps.mjs';

/** The others need people who have logged in, and time. */
const ALWAYS = ['logins', 'time'];
const DEFAULT_WEIGHT = 2;
/** A second cluster takes as long as dozens of actions, so it surrounds so many more than one. */
const FURTHER_ACTIONS = 8;
/** Of a slow disturbance that can surround only one action. */
const REPETITIONS = 3;

const oneOf = (values) => fc.constantFrom(...values);
const argumentsOf = (args = {}) =>
  Object.fromEntries(Object.entries(args).map(([key, values]) => [key, oneOf(values)]));
const withoutEmpty = (step) => Object.fromEntries(Object.entries(step).filter(([, value]) => value !== ''));

/** @param {[string, {weight?: number}][]} rows @param {(name: string, row: object) => fc.Arbitrary} arbitraryOf */
const choicesOf = (rows, arbitraryOf) =>
  // fast-check takes whole weights.
  rows.map(([name, row]) => ({ weight: 2 * (row.weight ?? DEFAULT_WEIGHT), arbitrary: arbitraryOf(name, row) }));

/** @param {object} more arbitraries of further arguments */
const stepWith =
  (more) =>
  (name, { args }) =>
    fc.record({ name: fc.constant(name), ...argumentsOf(args), ...more }).map(withoutEmpty);

/** Draws each feature equally often, however many actions it has. @param {[string, {feature: string}][]} rows of actions */
function byFeature(rows, arbitraryOf) {
  const features = Object.values(Object.groupBy(rows, ([, { feature }]) => feature));
  return fc.oneof(...features.map((own) => fc.oneof(...choicesOf(own, arbitraryOf))));
}

/** @returns {fc.Arbitrary<Step[]>} a disturbance, and an action right after its start */
function followed(name, row, { actions, place }) {
  const concerned = actions.filter(([, { feature }]) => row.concerns?.includes(feature));
  const sources = concerned.length > 0 ? [actions, concerned] : [actions];
  const action = fc.oneof(...sources.map((rows) => byFeature(rows, stepWith(place))));
  return fc.tuple(stepWith({ lasts: oneOf(COMMON_ARGUMENTS.lasts) })(name, row), action);
}

/** @returns {fc.Arbitrary<Step[]>} an action within which the disturbance begins, and those that it also surrounds */
function interrupted(name, row, { actions, place }) {
  const rows = actions.filter(([action]) => canBeginWithin(name, action));
  const { at, lasts } = argumentsOf(COMMON_ARGUMENTS);
  const during = { ...place, during: fc.constant(name), ...(!row.around && { at, lasts }) };
  // An action that calls another system has the most to lose from an interruption.
  const weighted = rows.map(([action, own]) => [action, { ...own, weight: own.callsOut ? 8 : 1 }]);
  const byCalls = (more) => fc.oneof(...choicesOf(weighted, stepWith(more)));
  if (speedOf(name) !== 'slow')
    return fc.tuple(fc.oneof({ weight: 3, arbitrary: byCalls(during) }, byFeature(rows, stepWith(during))));
  if (row.within) return fc.tuple(...Array(REPETITIONS).fill(byFeature(rows, stepWith(during))));
  const first = byCalls({ ...during, lasts: fc.constant(String(FURTHER_ACTIONS)) });
  return fc.tuple(first, ...Array(FURTHER_ACTIONS).fill(byFeature(rows, stepWith(place))));
}

function sequencesOf({ features, common, slow, peers, namespaces }, { length, isAvailable }) {
  const disturbances = [...common, ...slow, ...peers].map((name) => [name, DISTURBANCES[name]]);
  const chosen = [...ALWAYS, ...features, ...disturbances.flatMap(([, { concerns = [] }]) => concerns)];
  const actions = Object.entries(ACTIONS).filter(([, row]) => chosen.includes(row.feature) && isAvailable(row));
  const place = { namespace: oneOf(namespaces), ...(peers.length > 0 && { node: oneOf(COMMON_ARGUMENTS.node) }) };
  const starting = disturbances.filter(([, { start }]) => start);
  const interrupting = disturbances.filter(([name]) => actions.some(([action]) => canBeginWithin(name, action)));
  const group = fc.oneof(
    ...choicesOf(actions, (name, row) => fc.tuple(stepWith(place)(name, row))),
    ...choicesOf(interrupting, (name, row) => interrupted(name, row, { actions, place })),
    ...choicesOf(starting, (name, row) => followed(name, row, { actions, place })),
  );
  return fc.array(group, { minLength: length, maxLength: length }).map((groups) => groups.flat().slice(0, length));
}

/** Three nodes are slow, and so are the disturbances with the lowest weights. @param {string} name */
export function speedOf(name) {
  const { needsPeers, weight = DEFAULT_WEIGHT } = DISTURBANCES[name];
  if (needsPeers) return 'peers';
  return weight < 1 ? 'slow' : 'common';
}

/**
 * Two sites of three nodes each are slower than all else, so most seeds with peers do without a second cluster.
 *
 * @param {{common: string[], peers: string[], allowsAll: boolean}} chosen
 */
function affordable(chosen) {
  if (chosen.peers.length === 0 || chosen.allowsAll) return chosen;
  return { ...chosen, slow: [], common: chosen.common.filter((name) => name !== 'cut-link') };
}

const groupOf = (step) => ACTIONS[step.name]?.feature ?? step.name;

/** @param {Step[]} steps @returns {Generator<Step[]>} the boldest cuts first, since each try starts a cluster */
function* shorterThan(steps) {
  for (const group of new Set(steps.map(groupOf))) yield steps.filter((step) => groupOf(step) !== group);
  for (let size = Math.ceil(steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let start = 0; start < steps.length; start += size) yield steps.toSpliced(start, size);
}

/** @param {Step[]} steps @returns {Generator<Step[]>} */
function* plainerThan(steps) {
  const needsPeers = (name) => DISTURBANCES[name]?.needsPeers;
  const without = (step, keys) => Object.fromEntries(Object.entries(step).filter(([key]) => !keys.includes(key)));
  const interruption = ['during', 'at', 'lasts'];
  const onOneNode = (step) => without(step, needsPeers(step.during) ? ['node', ...interruption] : ['node']);
  if (steps.some(({ node }) => node)) yield steps.filter(({ name }) => !needsPeers(name)).map(onOneNode);
  if (steps.some(({ during }) => during)) yield steps.map((step) => (step.during ? without(step, interruption) : step));
  if (steps.some(({ namespace }) => namespace)) yield steps.map((step) => without(step, ['namespace']));
  if (steps.length > 12) return;
  for (const [index, step] of steps.entries()) if (step.during) yield steps.with(index, without(step, interruption));
}

/** The shrinker of `fc.array` removes one element at a time, which would take thousands of runs. */
export class Sequences extends fc.Arbitrary {
  #source;
  #replays = new WeakMap();

  /** @param {{length: number, isReal: boolean}} options */
  constructor({ length, isReal }) {
    super();
    const isAvailable = ({ isSimulatedOnly }) => !(isReal && isSimulatedOnly);
    const available = Object.keys(DISTURBANCES).filter((name) => isAvailable(DISTURBANCES[name]));
    const { peers, slow, common } = Object.groupBy(available, speedOf);
    const features = FEATURES.map(({ name }) => name).filter((name) => !ALWAYS.includes(name));
    const choice = fc.record({
      features: fc.shuffledSubarray(features, { minLength: 5, maxLength: 9 }),
      common: fc.shuffledSubarray(common, { minLength: 3, maxLength: 6 }),
      slow: fc.shuffledSubarray(slow, { minLength: 1, maxLength: 2 }),
      peers: fc.oneof({ weight: 3, arbitrary: fc.constant([]) }, fc.shuffledSubarray(peers, { minLength: 3 })),
      allowsAll: oneOf([true, false, false, false]),
      namespaces: oneOf([[''], [''], ['red'], ['red'], ['', 'red']]),
    });
    this.#source = fc.noBias(choice.chain((chosen) => sequencesOf(affordable(chosen), { length, isAvailable })));
  }

  generate(random, biasFactor) {
    return new fc.Value(this.#source.generate(random, biasFactor).value, undefined);
  }

  canShrinkWithoutContext(value) {
    return Array.isArray(value);
  }

  /** Tells which steps of a sequence its failure needs, so that the rest goes first. @param {Step[]} steps */
  failedWith(steps, replay) {
    this.#replays.set(steps, replay);
  }

  /** @param {Step[]} failed @param {number} [from] the candidate that has led here. Those before it passed last time */
  *shrink(failed, from = 0) {
    const steps = this.#replays.get(failed) ?? failed;
    const candidates = [...plainerThan(steps), ...shorterThan(steps)].filter(({ length }) => length > 0);
    for (const offset of candidates.keys()) {
      const index = (from + offset) % candidates.length;
      yield new fc.Value(candidates[index], index);
    }
  }
}
