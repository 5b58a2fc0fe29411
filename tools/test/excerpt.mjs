/**
 * The lines of a task's output that best explain its failure. With Node's test runner these are the first failure, since later ones
 * often follow from it. Otherwise they are the last lines.
 *
 * @param {string[]} lines
 * @param {number} count at most
 * @returns {string[]}
 */
export function excerptOf(lines, count) {
  const text = lines.filter((line) => line.trim() !== '' && !/^\s+at .*\bnode:/.test(line));
  const start = text.lastIndexOf('✖ failing tests:') + 1;
  return start === 0 ? text.slice(-count) : text.slice(start, start + count);
}
