import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { visibleLine } from '@coffer/kernel';
import { listConditions, publicConditions } from './operator/read-conditions.ts';

/** Readiness probes run `status`, and must not fail because another node hangs. */
const TIMEOUT_MS = 1000;

/** The line that `status` adds if something is wrong. It spends no MFA code, and asks for no approval. */
export async function conditionsLine(given: ClientSettings, program: string): Promise<string | undefined> {
  const settings: ClientSettings = {
    ...given,
    mfa: [],
    retriesMax: 0,
    timeoutMs: TIMEOUT_MS,
    onWarnings: () => undefined,
  };
  const codes = new Set<string>();
  try {
    const known = await publicConditions(settings);
    for (const { code } of known ?? []) codes.add(code);
    // A server without conditions would count the request against the token's use limit.
    if (known && settings.token) {
      const { conditions } = await listConditions(settings);
      if (!settings.namespace) codes.clear();
      for (const { code } of conditions) codes.add(code);
    }
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    // Most tokens may not read the list, which is no fault of the cluster.
    if (error instanceof ConnectionError || error.status >= 500) codes.add('unknown');
  }
  if (codes.size === 0) return undefined;
  return visibleLine(`WARNING! Conditions: ${[...codes].join(', ')}. Run "${program} operator check".`);
}
