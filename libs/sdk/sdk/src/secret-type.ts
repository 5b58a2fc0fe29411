import type { MaybePromise } from '@coffer/kernel';
import type { RequestContext } from './context.ts';
import type { KeptViews } from './record-keeper.ts';

/** Asks for a lease on what an answer holds; made by `DefinedSecretType.grant`. */
export interface SecretGrant {
  /** One of the engine's `secretTypes`. */
  readonly type: string;
  /** 0: the mount's or system's default. */
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly renewable: boolean;
  /** Kept with the lease for renewal and revocation; never shown. */
  readonly internal: Readonly<Record<string, unknown>>;
}

/** What a renewal decides. */
export interface LeaseTerms {
  /** From now on. 0 where the client names no time: as long as the lease got last. */
  readonly ttlSeconds: number;
  readonly maxTtlSeconds?: number;
  /** Takes the place of what the lease keeps. */
  readonly internal?: Readonly<Record<string, unknown>>;
}

/** What `renew` gets. */
export interface RenewalContext extends RequestContext {
  /** What the client asks for; 0 where it names no time. */
  readonly incrementSeconds: number;
  /** When the lease was granted, in wall-clock milliseconds. */
  readonly issuedMs: number;
}

/**
 * A kind of leased secret, as `defineSecretType` declares it. `revoke` may fail and is tried again; it must tolerate
 * that it already happened. It calls `context.warn` if the secret may still be valid.
 */
export interface SecretType<E> {
  readonly type: string;
  readonly namedBy?: readonly string[];
  readonly keep?: (internal: Readonly<Record<string, unknown>>, views: KeptViews) => MaybePromise<boolean>;
  readonly renew?: (
    engine: E,
    internal: Readonly<Record<string, unknown>>,
    context: RenewalContext,
  ) => MaybePromise<LeaseTerms>;
  readonly revoke: (
    engine: E,
    internal: Readonly<Record<string, unknown>>,
    context: RequestContext,
  ) => MaybePromise<void>;
}
