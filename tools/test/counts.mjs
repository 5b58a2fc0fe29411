/**
 * What the output of a task says of its tests: its last "N passed, N failed", or the sums of Node's test runner; 1 where it says nothing.
 *
 * @param {string} text
 * @param {number | string} exit its exit code, or the signal that ended it
 * @returns {{passed: number, failed: number, skipped: number, remarks: string[]}} `remarks`: what was skipped, and which differences are known
 */
export function countsOf(text, exit) {
  const lines = text.split('\n');
  const remarks = lines
    .filter((line) => /^(skipped|known difference)|^\s*﹣ .* # ./.test(line))
    .map((line) => line.trim());
  const found = counted(lines) ?? { passed: exit === 0 ? 1 : 0, failed: 0 };
  // one that ends badly after all its tests passed has failed all the same
  const failed = exit === 0 ? found.failed : Math.max(found.failed, 1);
  return { passed: found.passed, failed, skipped: found.skipped ?? 0, remarks };
}

function counted(lines) {
  const own = lines.map((line) => /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?/.exec(line)).findLast(Boolean);
  if (own) return { passed: Number(own[1]), failed: Number(own[2]), skipped: Number(own[3] ?? 0) };
  const sums = new Map(
    lines
      .map((line) => /^ℹ (\w+) (\d+)$/.exec(line))
      .filter(Boolean)
      .map(([, what, sum]) => [what, Number(sum)]),
  );
  if (!sums.has('pass')) return undefined;
  // what was cancelled or is still to be done has not passed
  const failed = sums.get('fail') + sums.get('cancelled') + sums.get('todo');
  return { passed: sums.get('pass'), failed, skipped: sums.get('skipped') };
}
