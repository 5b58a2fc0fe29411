import { VARIABLE_BYTES_MAX } from '@coffer/child-process';
import { CommandError } from '../command-error.ts';
import { checkAllowed } from './protected-variables.ts';
import { expand, referenceResolver, referencedPaths, storedValue } from './references.ts';
import type { VariableSources } from './run-options.ts';
import type { ReadSecret, SecretCache } from './secret-cache.ts';

export type Variables = ReadonlyMap<string, string>;

/** @throws CommandError that names the path and the key, and never a value */
export async function readVariables(sources: VariableSources, secrets: Pick<SecretCache, 'get'>): Promise<Variables> {
  const owners = new Map<string, ReadSecret>();
  for (const path of sources.paths) {
    const secret = await secrets.get(path, true);
    for (const key of secret.values.keys()) owners.set(key, secret);
  }
  const templates = new Map(sources.variables);
  for (const path of [...templates.values()].flatMap(referencedPaths)) await secrets.get(path, true);

  const valueOf = sources.resolvesReferences ? referenceResolver(secrets) : storedValue;
  const lookUp = async (path: string | undefined, key: string): Promise<string> => {
    const secret = path === undefined ? owners.get(key) : await secrets.get(path, true);
    if (!secret) throw new CommandError(`none of the paths has the key ${JSON.stringify(key)}`);
    return valueOf(secret, key);
  };
  const variables = new Map<string, string>();
  const add = (name: string, value: string, origin: string): void => {
    const fault = faultOf(name, value);
    if (fault) throw new CommandError(`${origin} cannot set the variable ${JSON.stringify(name)}: ${fault}`, 1);
    checkAllowed(name, value, origin, sources.allowed);
    variables.set(name, value);
  };
  for (const [key, secret] of owners) if (!templates.has(key)) add(key, await valueOf(secret, key), secret.path);
  for (const [name, text] of templates)
    add(name, await expand(text, `the variable ${JSON.stringify(name)}`, lookUp), '-set or the project file');
  return variables;
}

function faultOf(name: string, value: string): string | undefined {
  if (!/^[^=\p{Cc}]+$/u.test(name)) return 'a name cannot be empty, or hold "=" or control characters';
  if (value.includes('\0')) return 'its value has a NUL byte. Store binary data in base64';
  if (Buffer.byteLength(name + value) > VARIABLE_BYTES_MAX) return 'it exceeds the limit of 128 KiB';
  return undefined;
}
