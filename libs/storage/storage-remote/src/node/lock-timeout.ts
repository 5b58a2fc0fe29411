import { LEASE_MS } from './lock.codec.ts';

/** The timeout of a request about the lock, in milliseconds. It leaves time for another attempt within the lease. */
export const lockTimeoutMs = (leaseMs = LEASE_MS): number => 0.6 * leaseMs;

/**
 * The settings of a connection that serves the lock.
 *
 * @param attempts how many requests in a row share `lockTimeoutMs`
 */
export function withLockTimeout<Settings extends { readonly requestMsMax: number }>(
  settings: Settings,
  leaseMs: number | undefined,
  attempts = 1,
): Settings {
  return { ...settings, requestMsMax: Math.min(settings.requestMsMax, lockTimeoutMs(leaseMs) / attempts) };
}
