import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type { Identity, LeasesByToken, NamespaceTree, TokenTaker, TokenWithdrawals } from '@coffer/core-api';
import type { Secret } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { descendantsOf, storedOf, storedTokens } from './stored-tokens.ts';
import type { StoredToken, StoredTokensDeps } from './stored-tokens.ts';

export type StoredSubjectDeps = StoredTokensDeps & {
  readonly tokens: Pick<TokenWithdrawals, 'revocable'> & Pick<TokenTaker, 'saltedIdOf'>;
  readonly leases: LeasesByToken;
  readonly identity: Pick<Identity, 'entityCreatedMs' | 'linkedIds' | 'isBarred' | 'stateOf'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
};

/** The form of an entity's ID, with the suffix of its namespace. */
export const ENTITY_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\.\w+)?$/;

/** What has leaked. */
export interface Subject {
  readonly type: 'token' | 'accessor' | 'entity';
  readonly value: Secret<string>;
}

/** What the store knows of a subject. It is read first, since revocation deletes it. */
export interface StoredSubject {
  /** The subject's own valid token, unless it is an entity. */
  readonly own?: StoredToken | undefined;
  /** See `Identity.linkedIds`. Empty unless it is an entity. */
  readonly entityIds: readonly string[];
  /** Of an entity that exists within the scope. */
  readonly createdMs?: number | undefined;
  /** Its registration as an agent, by which audit entries without `actor_entity_id` name it. */
  readonly agentId?: string | undefined;
  /** Set if that entity can still log in. */
  readonly enabledEntity?: { readonly namespace: NamespaceRef; readonly id: string } | undefined;
  /** With their descendants, creators first. */
  readonly tokens: readonly StoredToken[];
  readonly leases: readonly { readonly namespace: NamespaceRef; readonly id: string; readonly of: StoredToken }[];
}

/** Bounds how long a large family delays the revocation of the subject. The investigation finds the rest. */
const RECORDS_MAX = 10_000;

async function storedEntity(
  deps: StoredSubjectDeps,
  id: string,
  within: NamespaceRef,
): Promise<Pick<StoredSubject, 'agentId' | 'createdMs' | 'enabledEntity'>> {
  const namespace = await deps.namespaces.byId(namespaceIdOf(id));
  if (!namespace || !isWithin(namespace, within)) return {};
  const createdMs = await deps.identity.entityCreatedMs(id);
  const isEnabled = !(await deps.identity.isBarred(id));
  const agentId = (await deps.identity.stateOf(id))?.agentId;
  return { agentId, createdMs, enabledEntity: isEnabled ? { namespace, id } : undefined };
}

/** Reads no audit log. */
export async function storedSubject(
  deps: StoredSubjectDeps,
  { type, value }: Subject,
  within: NamespaceRef,
): Promise<StoredSubject> {
  const tokens = new Map<string, StoredToken>();
  const entityIds = type === 'entity' ? await deps.identity.linkedIds(value.reveal()) : [];
  let own: StoredToken | undefined;
  if (type === 'entity') {
    for await (const token of storedTokens(deps, within))
      if (entityIds.includes(token.entityId)) tokens.set(token.saltedId, token);
  } else {
    const { revocable } = deps.tokens;
    const entry = await (type === 'token' ? revocable.lookup(value) : revocable.byAccessor(value.reveal()));
    own = entry && isWithin(entry.namespace, within) ? storedOf(entry) : undefined;
    if (own) tokens.set(own.saltedId, own);
  }
  const walked = new Set<string>();
  for (const saltedId of type === 'token' && !own ? [deps.tokens.saltedIdOf(value)] : [...tokens.keys()]) {
    if (walked.has(saltedId)) continue;
    for await (const token of descendantsOf(deps, saltedId, within)) {
      if (walked.add(token.saltedId).size > RECORDS_MAX) break;
      tokens.set(token.saltedId, token);
    }
  }
  const leases: StoredSubject['leases'][number][] = [];
  for (const of of tokens.values())
    for await (const { namespace, id } of deps.leases.ofToken(of.saltedId)) {
      if (leases.length === RECORDS_MAX) break;
      if (isWithin(namespace, within)) leases.push({ namespace, id, of });
    }
  const entity = entityIds[0] ? await storedEntity(deps, entityIds[0], within) : undefined;
  return { own, entityIds, ...entity, tokens: [...tokens.values()], leases };
}
