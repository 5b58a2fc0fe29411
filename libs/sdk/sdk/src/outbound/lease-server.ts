import { collection } from '../collection.ts';
import type { RequestContext } from '../context.ts';
import type { MountContext } from '../engine.ts';
import { badRequest } from '../errors.ts';

/** What a lease stores to notice that its mount was pointed to another server. */
export interface LeaseServer {
  /** Where the credential was created; holds no secret. Optional in stored leases; imported ones lack it. */
  readonly server?: string | undefined;
}

/** Its name, if the mount has several connections. */
interface OfConnection {
  readonly connection?: string;
}

/** The name of a mount's only configuration. */
export const DEFAULT_CONNECTION = 'default';

/** By connection: its address before the first change, for leases that store none. Nothing writes it any more. */
export const firstServers = collection<string>('first-server/');

/** Credentials that were found and removed, until their leases are deleted: a revocation may be repeated. */
export const removedCredentials = collection<true>('removed-credential/');

export interface RevokedCredential extends LeaseServer, OfConnection {
  /** Identifies it, and is no secret. */
  readonly name: string;
  /** The process that responds is not the one that created it, even if the address is the same. */
  readonly isOtherInstance?: boolean | undefined;
}

/**
 * Runs a revocation, and warns, in the response and the log, if the credential may remain on another server.
 *
 * @param current the address that is configured now
 * @param remove returns whether the credential existed, or undefined if that is unknown. Only read if `mayHaveMoved`
 * @throws RequestError `bad-request` if the address has changed and the credential is not there
 */
export async function revokeOnServer(
  mount: MountContext,
  { view, warn }: Pick<RequestContext, 'view' | 'warn'>,
  { name, server: own, connection = DEFAULT_CONNECTION, isOtherInstance }: RevokedCredential,
  current: string | undefined,
  remove: (mayHaveMoved: boolean) => Promise<boolean | undefined>,
): Promise<void> {
  if (own !== undefined && own === current && !isOtherInstance) return void (await remove(false));
  const server = own ?? (current === undefined ? undefined : await firstServers.get(view, connection));
  const hasMoved = server !== undefined && server !== current;
  const key = encodeURIComponent(name);
  const existed = await remove(true);
  if (existed) await mount.transact((tx) => removedCredentials.put(tx, key, true));
  const isMissing = existed === false && !(await removedCredentials.has(mount.view, key));
  if (hasMoved && isMissing)
    throw badRequest(
      `"${name}" was created on ${server}, and the server that is configured now does not have it, so it may still be valid. ` +
        'Restore the former configuration, or remove it there and run "lease revoke -force -prefix" for this lease',
    );
  removedCredentials.delete(view, key);
  if (!hasMoved && !isMissing) return;
  const warning = hasMoved
    ? `"${name}" was created on ${server}, but revoked at the address that is configured now. If that is a copy or another server, it may still be valid on the former one`
    : `"${name}" was not found. If it was created on another server or account than the one that is configured now, it may still be valid there`;
  warnUnconfirmed(mount, { warn }, warning);
}

/** Says, in the response and the log, that a revoked credential may still be valid. */
export function warnUnconfirmed({ log }: MountContext, { warn }: Pick<RequestContext, 'warn'>, warning: string): void {
  warn(warning);
  log.warn(warning);
}
