import { parseArgs } from 'node:util';
import { coffer } from '../../harness/program.mjs';

/** Reads the command line. Prints the usage and exits with 2 if it is invalid. */
export function readOptions(operations, more) {
  const numbers = { nodes: '3', scale: '1', patience: '1', port: '23200', ...more };
  const defaults = { subject: coffer, only: Object.keys(operations).join(','), ...numbers };
  const declared = Object.entries(defaults).map(([name, value]) => [name, { type: 'string', default: value }]);
  try {
    const { values } = parseArgs({ options: Object.fromEntries(declared) });
    const names = values.only.split(',');
    const unknown = names.find((name) => !Object.hasOwn(operations, name));
    if (unknown !== undefined) throw new Error(`--only: unknown operation "${unknown}"`);
    const invalid = Object.keys(numbers).find((name) => !(Number(values[name]) > 0));
    if (invalid) throw new Error(`--${invalid} must be a positive number`);
    return { ...values, names };
  } catch (error) {
    const usage = Object.entries(defaults).map(([name, value]) => `  --${name} ${value}`);
    console.error(`${error.message}\n\nOptions and their defaults:\n${usage.join('\n')}`);
    process.exit(2);
  }
}
