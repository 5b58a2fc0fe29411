/** The uuid of the mount that a storage key belongs to, and the key within it. */
export function mountOfKey(key: string): { readonly uuid: string; readonly within: string } | undefined {
  if (!key.startsWith('logical/') && !key.startsWith('auth/')) return undefined;
  const start = key.indexOf('/') + 1;
  const end = key.indexOf('/', start);
  return { uuid: key.slice(start, end), within: key.slice(end + 1) };
}
