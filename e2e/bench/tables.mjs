/** Figures of a benchmark as tables in Markdown. */

/** A figure with about three digits, or nothing if it is not finite. */
export const digits = (value) =>
  !Number.isFinite(value) ? '' : value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);

export function markdown(headings, rows) {
  const marks = headings.map((_, column) => (column === 0 ? '---' : '---:'));
  return [headings, marks, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
