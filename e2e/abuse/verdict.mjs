/** What an attack may do to others, and how it is told. */

/** An attack beyond one of these has succeeded. */
export const LIMITS = {
  /** The slowest `sys/health`, in milliseconds. */
  healthMs: 1000,
  /** What a node's memory may grow by, in MiB, and what may be left of that after a rest. */
  growthMiB: 200,
  leftMiB: 100,
};

const failedOf = (figures) =>
  Object.entries(figures).flatMap(([habit, { failed }]) => (failed > 0 ? [[habit, failed]] : []));
const ms = (value) => `${value.toFixed(value < 10 ? 1 : 0)} ms`;
const most = (servers, pick) => Math.max(...servers.map(pick));

/** @returns {string[]} what went beyond the limits; nothing where the attack came to nothing */
export function judge({ attacked, lead, servers }) {
  const found = [];
  if (attacked.health.worstMs > LIMITS.healthMs) found.push(`sys/health took ${attacked.health.worstMs.toFixed(0)} ms`);
  for (const { id, before, peak, after, lastWords } of servers) {
    if (!after) {
      found.push(`${id} ended: ${lastWords}`);
      continue;
    }
    const growth = peak.residentMiB - before.residentMiB;
    const left = after.residentMiB - before.residentMiB;
    if (growth > LIMITS.growthMiB) found.push(`${id} took ${growth.toFixed(0)} MiB more`);
    if (left > LIMITS.leftMiB) found.push(`${id} kept ${left.toFixed(0)} MiB`);
  }
  if (lead !== 'stayed') found.push(lead === 'moved' ? 'the lead moved' : 'no node says that it leads');
  const { phase: _, ...habits } = attacked;
  for (const [habit, failed] of failedOf(habits))
    found.push(
      `${failed} of ${habits[habit].count} good ${habit} requests failed: ${habits[habit].failures.join('; ')}`,
    );
  return found;
}

/** What kept the attacked node busy, in processor time of its threads: 100 % is one core. */
export function busyWith({ servers }, seconds) {
  const { before, during } = servers.find(({ attacked }) => attacked);
  if (!during) return 'it ended';
  return Object.entries(during.threadsMs)
    .map(([kind, ms]) => `${kind} ${((ms - before.threadsMs[kind]) / seconds / 10).toFixed(0)} %`)
    .join(', ');
}

/** What others noticed. */
export const others = ({ attacked: { write, health } }) =>
  `others' writes: p50 ${ms(write.p50Ms)}, p99 ${ms(write.p99Ms)}; sys/health: p99 ${ms(health.p99Ms)}, at most ${ms(health.worstMs)}`;

const HEADINGS = [
  'attack',
  'on',
  'write p99',
  'health max',
  'MiB before',
  'peak',
  'after',
  'fds',
  'MB data',
  'audit',
  'log',
  'lead',
  'failed',
  'attackers',
  '',
];

/** The rows of the table at the end: a heading, then one for each trial. */
export function table(trials) {
  const rows = trials.map(({ place, result, found }) => {
    const { family, attacked, servers, written, lead, attackers } = result;
    const { phase: _, ...habits } = attacked;
    const failed = failedOf(habits).reduce((sum, [, count]) => sum + count, 0);
    return [
      family.name,
      place,
      ms(attacked.write.p99Ms),
      ms(attacked.health.worstMs),
      most(servers, ({ before }) => before.residentMiB).toFixed(0),
      most(servers, ({ peak }) => peak.residentMiB).toFixed(0),
      most(servers, ({ after }) => after?.residentMiB ?? 0).toFixed(0),
      String(most(servers, ({ peak }) => peak.descriptors)),
      ...['data', 'audit', 'log'].map((where) => written[where].toFixed(0)),
      lead,
      String(failed),
      `${(attackers.cpuMs / 1000).toFixed(1)} s`,
      found.length === 0 ? 'ok' : 'FAILED',
    ];
  });
  const widths = HEADINGS.map((heading, column) => Math.max(heading.length, ...rows.map((row) => row[column].length)));
  return [HEADINGS, ...rows].map((row) =>
    row
      .map((cell, column) => (column < 2 ? cell.padEnd(widths[column]) : cell.padStart(widths[column])))
      .join('  ')
      .trimEnd(),
  );
}
