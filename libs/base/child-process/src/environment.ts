type Variables = Iterable<readonly [string, string | undefined]>;

/** Of a name and its value together. Linux starts no program with more. */
export const VARIABLE_BYTES_MAX = 128 * 1024 - 2;

/** Later variables replace earlier ones. On Windows, names are case-insensitive. */
export function mergeEnvironment(
  base: Readonly<NodeJS.ProcessEnv>,
  added: Variables,
  platform: NodeJS.Platform = process.platform,
): NodeJS.ProcessEnv {
  const keyOf = (name: string): string => (platform === 'win32' ? name.toUpperCase() : name);
  const variables = [...Object.entries(base), ...added];
  return Object.fromEntries(new Map(variables.map((variable) => [keyOf(variable[0]), variable])).values());
}
