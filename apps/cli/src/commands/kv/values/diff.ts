import type { CommandContext } from '../../../command.ts';
import { printKeys, reportKeys } from './key-report.ts';
import { readSecret, readSource } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

const withoutValues = ({ path, state, version }: StoredSecret): object => ({ path, state, version });

/** `kv diff`. The second secret may be absent, as before its first promotion. @returns the exit code */
export async function runDiff(context: CommandContext): Promise<number> {
  const { args, print } = context;
  const from = await readSource(context, args[0] ?? '');
  const to = await readSecret(context, args[1] ?? '', 'read');
  if (to.state !== 'present')
    print.error(`WARNING! ${to.path} ${to.state === 'deleted' ? 'is deleted' : 'does not exist'}.`);
  const keys = reportKeys(context, from.values, to.values);
  const differences = keys.filter(({ change }) => change !== 'unchanged').length;
  if (print.value({ from: withoutValues(from), to: withoutValues(to), differences, keys })) return 0;
  const words = {
    removed: `only in ${from.path}`,
    added: `only in ${to.path}`,
    changed: 'different',
    unchanged: 'equal',
  };
  printKeys(context, keys, [from.path, to.path], (change) => words[change]);
  print.line(`Keys that differ: ${String(differences)} of ${String(keys.length)}`);
  return 0;
}
