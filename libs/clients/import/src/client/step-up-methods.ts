import { hasDotSegment } from '../source/dot-segments.ts';

type Data = Readonly<Record<string, unknown>>;

/** Sends a GET. @returns undefined if the server has no such object, path or operation */
export type ReadOptional = (path: string, query?: Readonly<Record<string, string>>) => Promise<Data | undefined>;

/** By name. Undefined: the server lists it, but does not return it. */
export type StepUpMethods = ReadonlyMap<string, Data | undefined>;

/** The statuses for a server without step-up MFA, and for a method of another type. */
export const NO_METHOD_STATUSES: readonly number[] = [400, 404, 405];

async function readMethod(read: ReadOptional, base: string, name: string): Promise<Data | undefined> {
  // Any other name could lead to another path, such as one that enrolls the caller.
  if (!/^[\w.@-]+$/.test(name) || hasDotSegment(name)) return undefined;
  for (const type of ['totp', 'duo', 'okta', 'pingid']) {
    const method = await read(`${base}/${type}/${name}`);
    if (method?.type === type) return method;
  }
  return undefined;
}

/** Reads a namespace's `sys/mfa/method`. @param named those that policies name: a server may not list them */
export async function readStepUpMethods(
  read: ReadOptional,
  namespace: string,
  named: readonly string[],
): Promise<StepUpMethods> {
  const base = `${namespace}sys/mfa/method`;
  const { keys } = (await read(base, { list: 'true' })) ?? {};
  const listed = Array.isArray(keys) ? keys.map(String) : [];
  const methods = new Map<string, Data | undefined>();
  for (const name of new Set([...listed, ...named])) {
    const method = await readMethod(read, base, name);
    const isInherited = namespace !== '' && method?.namespace_id === 'root';
    if (method ? !isInherited : listed.includes(name)) methods.set(name, method);
  }
  return methods;
}
