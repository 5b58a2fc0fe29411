import type { ExternalPlugin } from '@coffer/core-api';

/** What a path of a plugin needs: no token, a token, or a token with `sudo`. */
export type Access = 'unauthenticated' | 'token' | 'sudo';

/** @param path below the mount */
export function accessAt(plugin: ExternalPlugin | undefined, path: string): Access {
  if (plugin?.unauthenticatedPaths.some((pattern) => matches(pattern, path))) return 'unauthenticated';
  return plugin?.sudoPaths.some((pattern) => matches(pattern, path)) ? 'sudo' : 'token';
}

function matches(pattern: string, path: string): boolean {
  const isPrefix = pattern.endsWith('*');
  const wanted = (isPrefix ? pattern.slice(0, -1) : pattern).split('/');
  const segments = path.split('/', wanted.length + 1);
  if (isPrefix ? segments.length < wanted.length : segments.length !== wanted.length) return false;
  return wanted.every((text, index) => {
    const segment = segments[index] ?? '';
    return text === '+' || (isPrefix && index === wanted.length - 1 ? segment.startsWith(text) : segment === text);
  });
}
