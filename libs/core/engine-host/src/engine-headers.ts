import type { Headers, PathDeclaration, Request, Response } from '@coffer/sdk';
import type { LiveMount } from '@coffer/core-api';

/**
 * What an engine's raw answers may always say: about caching, and how to authenticate (as in Vault); and what a browser
 * may do with a page.
 */
const RAW_HEADERS: ReadonlySet<string> = new Set([
  'cache-control',
  'content-security-policy',
  'pragma',
  'www-authenticate',
]);

/** A client's token is in one of these. */
const isToken = (name: string, value: Headers[string]): boolean =>
  name === 'x-vault-token' || (name === 'authorization' && /^\s*bearer\b/i.test(String(value)));

/**
 * Of a request's headers those that its path declares and those that the mount is tuned to let through, but never the
 * client's token (CVE-2026-4525).
 */
export function headersFor(
  { headers }: Request,
  { entry }: LiveMount,
  path: PathDeclaration<unknown> | undefined,
): Headers {
  const passed: Record<string, Headers[string]> = {};
  const pass = (name: string): void => {
    const lower = name.toLowerCase();
    if (Object.hasOwn(headers, lower) && !isToken(lower, headers[lower])) passed[lower] = headers[lower];
  };
  path?.headers?.forEach(pass);
  entry.tuning.passthroughRequestHeaders?.forEach(pass);
  return passed;
}

/**
 * An engine's answer without the headers that neither its path declares nor its mount is tuned to let out
 * (`allowed_response_headers`).
 */
export function withAllowedHeaders(
  mount: LiveMount,
  response: Response | undefined,
  path?: Pick<PathDeclaration<unknown>, 'answerHeaders'>,
): Response | undefined {
  if (mount.partOfCore || !response) return response;
  const { headers, raw, afterCommit } = response;
  if (!headers && !raw?.headers && !afterCommit) return response;
  const tuned = mount.entry.tuning.allowedResponseHeaders?.map((name) => name.toLowerCase()) ?? [];
  const allowed = new Set([...tuned, ...(path?.answerHeaders ?? [])]);
  const isAllowed = (name: string): boolean => allowed.has(name);
  return {
    ...response,
    ...(headers ? { headers: only(headers, isAllowed) } : {}),
    ...(raw ? { raw: { ...raw, headers: only(raw.headers, (name) => isAllowed(name) || RAW_HEADERS.has(name)) } } : {}),
    ...(afterCommit ? { afterCommit: async () => withAllowedHeaders(mount, await afterCommit(), path) } : {}),
  };
}

function only(
  headers: Readonly<Record<string, string>> = {},
  isAllowed: (name: string) => boolean,
): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => isAllowed(name.toLowerCase())));
}
