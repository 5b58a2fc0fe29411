import type { LiveMount } from '@coffer/core-api';

/** Each is followed by the mount and name of a secret. */
export const ROTATIONS_PATH = 'sys/secrets/rotations/';
export const ROTATE_PATH = 'sys/secrets/rotate/';
export const REVOKE_FORMER_PATH = 'sys/secrets/revoke-former/';
export const DISMISS_FORMER_PATH = 'sys/secrets/dismiss-former/';

/** The last time that somebody read or wrote a secret, in milliseconds since 1970, with the version if it is known. */
export interface SecretAccess {
  readonly lastMs: number;
  readonly version: number | undefined;
  /** It may also know all that was supplied before the present endpoint was chosen. */
  readonly distrustsFormerEndpoints: boolean;
}

/** What it takes to make the rotated values useless that somebody may have seen. */
export interface RotatedValues {
  /** The secret, or the rotation's current ID, may still have one of them. */
  readonly needsRotation: boolean;
  /** One has been replaced, but not revoked. */
  readonly needsRevocation: boolean;
  /** The request that last chose the endpoint: its API path, which no move changes, and its time. */
  readonly endpointSet: { readonly path: string; readonly timeMs: number };
}

/** Rotates values of KV secrets through their teams' endpoints. */
export interface SecretRotations {
  /** For an incident. Undefined if no rotation has values of the secret, or anything to do about them. */
  valuesSeenBy(mount: LiveMount, name: string, access: SecretAccess): Promise<RotatedValues | undefined>;
  /**
   * For an incident with known values. Undefined unless the rotation has or had one of them.
   *
   * @param leaked returns whole values of keys. It is called only if the secret has a rotation
   */
  valuesAmong(mount: LiveMount, name: string, leaked: () => Iterable<unknown>): Promise<RotatedValues | undefined>;
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly secretRotations: SecretRotations;
  }
}
