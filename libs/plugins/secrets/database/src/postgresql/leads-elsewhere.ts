import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { TLS_MODES, connectionTarget, tlsModeOf } from './connection-target.ts';
import type { ConnectionTarget, Host } from './connection-target.ts';

/**
 * Whether a password that was meant for one server could get to somebody else by the new settings: by another host or
 * user, or because the server is judged less, or by another authority.
 *
 * @throws DatabaseFailure `settings` where the new ones make no sense
 */
export function leadsElsewhere(before: ConnectionSettings, after: ConnectionSettings): boolean {
  const next = connectionTarget(after);
  const former = formerTarget(before);
  if (!former) return true;
  const hasOtherCa = before.tlsCa !== after.tlsCa || former.tlsFiles.sslrootcert !== next.tlsFiles.sslrootcert;
  const isVerifiedLess = (host: Host): boolean => {
    const formerMode = TLS_MODES.indexOf(tlsModeOf(former, before, host));
    const nextMode = TLS_MODES.indexOf(tlsModeOf(next, after, host));
    return nextMode < formerMode || (formerMode >= TLS_MODES.indexOf('verify-ca') && hasOtherCa);
  };
  return (
    JSON.stringify(former.hosts) !== JSON.stringify(next.hosts) ||
    former.user !== next.user ||
    (former.client.channelBinding === 'require' && next.client.channelBinding !== 'require') ||
    next.client.authMethods.some((method) => !former.client.authMethods.includes(method)) ||
    before.disableEscaping !== after.disableEscaping ||
    next.hosts.some(isVerifiedLess)
  );
}

/** Returns undefined for stored settings that are invalid: they send the password nowhere. */
function formerTarget(before: ConnectionSettings): ConnectionTarget | undefined {
  try {
    return connectionTarget(before);
  } catch (error) {
    if (error instanceof DatabaseFailure) return undefined;
    throw error;
  }
}
