import type { HeldRequest, TokenEntry } from '@coffer/core-api';
import { clientName } from '@coffer/kernel';

/** `started`: it was released, and its result is not known. `revoked`: by way of its wrapping token. */
export const CLOSED_STATUSES = ['rejected', 'withdrawn', 'revoked', 'expired', 'started', 'run', 'failed'] as const;

/** How a held request ended. */
export interface Outcome {
  readonly status: (typeof CLOSED_STATUSES)[number];
  /** The client that rejected or withdrew it. */
  readonly by?: { readonly entityId: string; readonly clientName: string };
  /** Its reason, or that of a failure. */
  readonly reason?: string | undefined;
  /** It failed, or was sent again, because it was out of date. */
  readonly isOutdated?: boolean | undefined;
}

/** A held request. Once it has an outcome, it has no data. */
export interface RequestRecord {
  readonly accessor: string;
  readonly held: HeldRequest;
  readonly createdMs: number;
  readonly ttlSeconds: number;
  readonly outcome?: Outcome & { readonly atMs: number };
}

/** The client that acts on a request, as approvals, outcomes and events record it. */
export const actorOf = (token: TokenEntry, { namespace }: HeldRequest): NonNullable<Outcome['by']> => ({
  entityId: token.entityId,
  clientName: clientName(token, namespace),
});
