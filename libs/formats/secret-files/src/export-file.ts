import { ENV_WRITERS, variableProblem, variableText } from './env-writers.ts';
import type { Assignment } from './env-writers.ts';
import { displayJson } from './values.ts';
import type { Values } from './values.ts';

/** What can read an export. No quoting suits all of them. */
export const TARGETS = [
  'shell',
  'node',
  'dotenv-expand',
  'python-dotenv',
  'docker',
  'compose',
  'github-actions',
  'json',
  'yaml',
] as const;
export type Target = (typeof TARGETS)[number];

/** A secret as a file. Messages name keys, and never quote a value. */
export interface Exported {
  /** Undefined if there are errors. */
  readonly text: string | undefined;
  /** One for each key that the target cannot hold. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

/** JSON that is valid YAML too, which rejects these characters or reads them as line breaks. */
const jsonOf = (value: unknown): string =>
  JSON.stringify(value, undefined, 2).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

const PLAIN_KEY = /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z_][\w.-]*$/i;
/** YAML allows 1,024 characters in a key that has no "?" before it. */
const IMPLICIT_KEY_MAX = 1000;

/** Values are written as JSON: no YAML version reads a string as another type, and numbers keep their digits. */
function writeYaml(values: Values): string {
  const lines = Object.entries(values).map(([key, value]) => {
    const name = PLAIN_KEY.test(key) ? key : jsonOf(key);
    return `${name.length > IMPLICIT_KEY_MAX ? `? ${name}\n` : name}: ${jsonOf(value).replaceAll('\n', '\n  ')}\n`;
  });
  return `---\n${lines.join('') || '{}\n'}`;
}

function writeVariables(values: Values, write: (key: string, text: string) => Assignment): Exported {
  const lines: string[] = [];
  const errors: string[] = [];
  const warnings: string[] = [];
  for (const [key, value] of Object.entries(values)) {
    const text = variableText(value);
    const problem = variableProblem(key, text);
    const assignment = problem === undefined ? write(key, text) : { problem };
    if (typeof assignment === 'string') lines.push(`${assignment}\n`);
    else errors.push(`${displayJson(key)}: ${assignment.problem}.`);
    if (typeof value !== 'string')
      warnings.push(`${displayJson(key)} becomes a string: variables have no other types.`);
  }
  return { text: errors.length === 0 ? lines.join('') : undefined, errors, warnings };
}

/** A file from which the target reads exactly these values, or why there is none. */
export function exportValues(values: Values, target: Target): Exported {
  if (target !== 'json' && target !== 'yaml') return writeVariables(values, ENV_WRITERS[target]);
  return { text: target === 'json' ? `${jsonOf(values)}\n` : writeYaml(values), errors: [], warnings: [] };
}
