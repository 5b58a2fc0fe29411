/** Bounds time and memory. A larger changed region is shown as removed and added whole. */
const CELLS_MAX = 1_000_000;

const linesOf = (text: string): readonly string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));
const marked = (mark: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${mark}${lines.join(`\n${mark}`)}\n`;

/** By the longest common subsequence. */
function changedRegion(from: readonly string[], to: readonly string[]): string {
  const width = to.length + 1;
  if ((from.length + 1) * width > CELLS_MAX) return marked('-', from) + marked('+', to);
  const lengths = new Uint16Array((from.length + 1) * width);
  const common = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = from.length - 1; i >= 0; i--)
    for (let j = to.length - 1; j >= 0; j--)
      lengths[i * width + j] =
        from[i] === to[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  let [diff, i, j] = ['', 0, 0];
  while (i < from.length && j < to.length) {
    const mark = from[i] === to[j] ? ' ' : common(i + 1, j) >= common(i, j + 1) ? '-' : '+';
    diff += `${mark}${(mark === '+' ? to[j] : from[i]) ?? ''}\n`;
    if (mark !== '+') i++;
    if (mark !== '-') j++;
  }
  return diff + marked('-', from.slice(i)) + marked('+', to.slice(j));
}

/** All lines of two texts, each after `-` (removed), `+` (added) or a space. */
export function lineDiff(before: string, after: string): string {
  const [from, to] = [linesOf(before), linesOf(after)];
  const shorter = Math.min(from.length, to.length);
  let [head, tail] = [0, 0];
  while (head < shorter && from[head] === to[head]) head++;
  while (head + tail < shorter && from.at(-1 - tail) === to.at(-1 - tail)) tail++;
  const changed = changedRegion(from.slice(head, from.length - tail), to.slice(head, to.length - tail));
  return marked(' ', from.slice(0, head)) + changed + marked(' ', from.slice(from.length - tail));
}
