/** Error messages name the drop-in that allows what deploy/systemd/coffer.service forbids. */

/** systemd passes the unit's `RuntimeDirectory=` in this variable. */
const UNIT_DIRECTORY = '/run/coffer-server';

const runsUnderUnit = (): boolean => process.env.RUNTIME_DIRECTORY?.split(':').includes(UNIT_DIRECTORY) ?? false;

/** A sentence to append to an error message, or '' outside the unit. */
export const unitHint = (remedy: string): string =>
  runsUnderUnit() ? `. The systemd unit ${remedy} (systemctl edit coffer)` : '';

interface SystemError extends NodeJS.ErrnoException {
  readonly address?: string;
  readonly port?: number;
}

/**
 * A sentence to append to the message of a system error, or '' if the unit's sandbox cannot have caused it.
 *
 * @param path the file, if the error does not name it
 */
export function sandboxHint(error: unknown, path?: string): string {
  const { code, syscall, port = 0, ...named } = (error ?? {}) as SystemError;
  const file = path ?? named.path ?? named.address ?? '';
  const isMissingOrDenied = code === 'ENOENT' || code === 'EACCES';
  if (code === 'EACCES' && syscall === 'listen' && port > 0 && port < 1024)
    return unitHint(
      'forbids ports below 1024: add CAP_NET_BIND_SERVICE to AmbientCapabilities= and CapabilityBoundingSet=',
    );
  if ((isMissingOrDenied || code === 'EROFS') && /^\/(home|root|run\/user)\//.test(file))
    return unitHint('hides home directories: move the file, or set ProtectHome=tmpfs and BindPaths= for its directory');
  if (isMissingOrDenied && /^(\/var)?\/tmp\//.test(file))
    return unitHint('has a private /tmp: use another directory, or add this one to BindPaths=');
  if (code !== 'EROFS') return '';
  return unitHint(
    `allows writes only in /var/lib/coffer, /var/log/coffer and ${UNIT_DIRECTORY}: ` +
      'use one of them, or add a directory that the user coffer owns to ReadWritePaths=',
  );
}
