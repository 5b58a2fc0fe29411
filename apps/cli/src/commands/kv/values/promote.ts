import type { CommandContext } from '../../../command.ts';
import { UsageError } from '../../../flags.ts';
import { readSource } from './read-secret.ts';
import { updateSecret } from './update-secret.ts';

/** `kv promote`. @returns the exit code */
export async function runPromote(context: CommandContext): Promise<number> {
  const { args, flags } = context;
  const [from = '', to = ''] = args;
  if (flags.has('keys') === flags.bool('all')) throw new UsageError('Choose the keys with either -keys=A,B or -all.');
  return updateSecret(context, to, (await readSource(context, from)).values);
}
