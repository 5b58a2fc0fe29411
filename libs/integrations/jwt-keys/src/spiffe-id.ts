/** Of a workload: `spiffe://example.org/billing/api` is `billing/api` in `example.org`. */
export interface SpiffeId {
  readonly trustDomain: string;
  readonly workload: string;
}

/** The longest id, in characters (SPIFFE-ID, section 2.3). */
const LENGTH_MAX = 2048;

export const isTrustDomain = (text: string): boolean => /^[a-z0-9._-]{1,255}$/.test(text);

/** @returns undefined for what is no id of a workload (SPIFFE-ID, section 2) */
export function spiffeIdOf(text: unknown): SpiffeId | undefined {
  if (typeof text !== 'string' || text.length > LENGTH_MAX) return undefined;
  const [, trustDomain = '', workload = ''] = /^spiffe:\/\/([^/]+)\/(.+)$/.exec(text) ?? [];
  const isPath = workload.split('/').every((part) => /^[A-Za-z0-9._-]+$/.test(part) && part !== '.' && part !== '..');
  return isTrustDomain(trustDomain) && isPath ? { trustDomain, workload } : undefined;
}
