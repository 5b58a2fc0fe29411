import { VARIABLE_BYTES_MAX } from '@coffer/child-process';
import { CommandError } from '../command-error.ts';
import { checkVariables } from './protected-variables.ts';
import type { VariableToSet } from './protected-variables.ts';
import { resolveEnvironment } from './resolve-environment.ts';
import type { SecretReader } from './resolve-environment.ts';
import type { VariableSources } from './run-options.ts';

export type Variables = ReadonlyMap<string, string>;

/** @throws CommandError that names the path and the key, and never a value */
export async function readVariables(
  sources: VariableSources,
  secrets: SecretReader,
  warn: (text: string) => void,
): Promise<Variables> {
  const { owners, resolve } = await resolveEnvironment(sources, secrets, warn);
  const variables: VariableToSet[] = [];
  const add = (name: string, value: string, origin: string): void => {
    const fault = faultOf(name, value);
    if (fault) throw new CommandError(`${origin} cannot set the variable ${JSON.stringify(name)}: ${fault}`, 1);
    variables.push({ name, value, origin });
  };
  for (const [key, secret] of owners) add(key, await resolve(secret, key), secret.path);
  checkVariables(variables, sources);
  return new Map(variables.map(({ name, value }) => [name, value]));
}

function faultOf(name: string, value: string): string | undefined {
  if (!/^[^=\p{Cc}]+$/u.test(name)) return 'a name cannot be empty, or hold "=" or control characters';
  if (value.includes('\0')) return 'its value has a NUL byte. Store binary data in base64';
  if (Buffer.byteLength(name + value) > VARIABLE_BYTES_MAX) return 'it exceeds the limit of 128 KiB';
  return undefined;
}
