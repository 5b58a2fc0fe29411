/** The rounds of `--gaps`: each kind of partition alone, for longer than any timeout of a node. */

const both = (one, other) => [
  [one, other],
  [other, one],
];
const outwards = (node, others) => others.map((other) => [node, other]);
const inwards = (node, others) => others.map((other) => [other, node]);
const around = (node, others) => others.flatMap((other) => both(node, other));

/** The directions that each kind cuts, between `leader`, `standby` and `other` (the second standby). */
const BETWEEN_NODES = {
  'leader isolated': around('leader', ['standby', 'other']),
  'standby isolated': around('standby', ['leader', 'other']),
  'leader and standby apart': both('leader', 'standby'),
  'standbys apart': both('standby', 'other'),
};

/** A reset ends both directions of a connection, so these are only dropped. */
const ONE_WAY = {
  'leader cannot send': outwards('leader', ['standby', 'other']),
  'leader cannot receive': inwards('leader', ['standby', 'other']),
  'standby cannot send': outwards('standby', ['leader', 'other']),
  'standby cannot receive': inwards('standby', ['leader', 'other']),
  'leader cannot send to a standby': [['leader', 'standby']],
  'standby cannot send to the leader': [['standby', 'leader']],
};

const FROM_DATABASE = {
  'leader without database': both('leader', 'database'),
  'standby without database': both('standby', 'database'),
  'leader without database and nodes': around('leader', ['standby', 'other', 'database']),
};

/** For comparison: no request may fail in these, other than at a node that is down. */
const MOVES = ['kill-leader', 'step-down', 'stop-gracefully'];

/**
 * @param {object} options
 * @param {boolean} options.hasDatabase
 * @param {number} options.forMs how long each fault lasts
 * @param {string[]} options.only parts of the names to run; all if empty
 * @returns {object[][]} one plan for each round
 */
export function partitionPlans({ hasDatabase, forMs, only }) {
  const cuts = (kinds, modes) =>
    Object.entries(kinds).flatMap(([name, directions]) =>
      modes.map((link) => ({ kind: 'cut-directions', name: `${name} (${link})`, directions, link })),
    );
  return [
    ...cuts({ ...BETWEEN_NODES, ...(hasDatabase ? FROM_DATABASE : {}) }, ['drop', 'refuse']),
    ...cuts(ONE_WAY, ['drop']),
    ...MOVES.map((kind) => ({ kind, name: kind })),
  ]
    .filter(({ name }) => only.length === 0 || only.some((part) => name.includes(part)))
    .map((fault) => [{ atMs: 800, forMs, node: 0, ...fault }]);
}
