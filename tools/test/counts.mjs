import { isSkippedOffLinux } from './linux-only.mjs';

/** @typedef {{passed: number, failed: number, skipped: string[], problems: string[]}} Counts */

/**
 * Reads a task's evidence: its last line "N passed, N failed[, N skipped]", and a line "skipped: WHAT" for each skip.
 *
 * @param {{skips: string[], check?: boolean}} task
 * @param {string} output
 * @param {number | string} exit its exit code, or the signal that ended it
 * @param {boolean} isStrict whether a skip that the manifest does not list is a failure
 * @param {string} [platform]
 * @returns {Counts}
 */
export function countsOf({ skips, check }, output, exit, isStrict, platform = process.platform) {
  const line = [...output.matchAll(/^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?/gm)].at(-1);
  const [passed, failed = 0, skipCount = 0] = line?.slice(1).map((count) => Number(count ?? 0)) ?? [
    check && exit === 0 ? 1 : 0,
  ];
  const skipped = output.match(/(?<=^skipped:? ).+/gm) ?? [];
  if (skipCount > skipped.length) skipped.push(`${skipCount - skipped.length} unnamed tests`);
  const isAccepted = (what) => isSkippedOffLinux(what, platform) || skips.some((listed) => what.includes(listed));
  const unlisted = isStrict ? skipped.filter((what) => !isAccepted(what)) : [];
  const problems = unlisted.map((what) => `the manifest does not list this skip: ${what}`);
  if (failed === 0 && exit !== 0) problems.push(`it ended with ${exit}`);
  else if (failed === 0 && passed === 0) problems.push('it ran no test');
  return { passed, failed: failed + problems.length, skipped, problems };
}
