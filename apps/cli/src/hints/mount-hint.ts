import { unroutedPathIn } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { ErrorDetail } from '@coffer/api-types';
import { shellWord, visibleLine, withoutSlashes } from '@coffer/kernel';

/** @param failure the error response to a request for `path` in `namespace` */
export function mountHint(
  failure: ApiResponse | undefined,
  path: string,
  namespace: string,
  program: string,
): string | undefined {
  const found = failure && unmountedPath(failure, withoutSlashes(path));
  if (!found) return undefined;
  const flag = namespace + found.namespace === '' ? '' : ` -namespace=${shellWord(namespace + found.namespace)}`;
  const [first = '', second = ''] = found.path.split('/');
  const group = `${program} ${first === 'auth' ? 'auth' : 'secrets'}`;
  const enable =
    first === 'auth'
      ? `To enable an auth method: ${group} enable${flag} -path=${shellWord(second)} TYPE`
      : `To store KV secrets there: ${group} enable${flag} -path=${shellWord(first)} kv-v2`;
  return [`Nothing is mounted at ${found.path}. To see the mounts: ${group} list${flag}`, enable]
    .map(visibleLine)
    .join('\n');
}

/** The server sends both the detail and the text only to a token that may know. */
function unmountedPath(
  { errors, details }: ApiResponse,
  sent: string,
): { namespace: string; path: string } | undefined {
  const route = unroutedPathIn(errors);
  if (route !== undefined && sent.endsWith(route)) return { namespace: sent.slice(0, -route.length), path: route };
  return Array.isArray(details) ? (details as ErrorDetail[]).find((one) => one.type === 'not-mounted') : undefined;
}
