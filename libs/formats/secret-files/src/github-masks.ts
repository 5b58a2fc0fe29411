import { variableText } from './env-writers.ts';
import { stringsIn } from './values.ts';
import type { Values } from './values.ts';

/**
 * Workflow commands that hide the values in the log of GitHub Actions. The runner masks line by line, so each line
 * gets its own command. So does each string of a nested value.
 */
export function githubMasks(values: Values): string {
  const lines = [...Object.values(values).map(variableText), ...stringsIn(values)]
    .flatMap((text) => text.split(/[\r\n]/))
    .map((line) => line.trim())
    .filter((line) => line !== '');
  return [...new Set(lines)].map((line) => `::add-mask::${line.replaceAll('%', '%25')}\n`).join('');
}
