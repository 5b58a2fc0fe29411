/* Which tokens and leases came from withdrawn access, as pure functions of the records. */
import { prefixOf } from '@coffer/core-router';
import type { MountEntry } from '@coffer/core-api';
import type { DerivedTokens, KnownLease, KnownToken } from './derived-tokens.ts';
import type { StoredObject } from './stored-report.ts';

/** Objects that give rights to tokens, apart from the records of auth methods. */
const GRANTS = new Set(['policy', 'entity', 'group', 'group-member', 'namespace']);
const TOKENS = new Set(['token', 'batch-token', 'batch-tokens']);
const ISSUING = new Set(['role', 'static-role', 'library', 'mount']);
export const TOKEN_MOUNT = 'auth/token/';

/** How an object gave access. `issuing`: it is a secrets engine, or one of its roles. */
export type AccessKind = 'token' | 'login' | 'grant' | 'issuing';

/** Undefined if nothing can be obtained with the object. */
export function accessKindOf({
  impact,
  type,
  name,
  key,
}: Pick<StoredObject, 'impact' | 'type' | 'name' | 'key'>): AccessKind | undefined {
  if (impact !== 'access') return undefined;
  if (TOKENS.has(type) || (type === 'lease' && name.startsWith('auth/'))) return 'token';
  if ((type === 'mount' ? name : key).startsWith('auth/') || type === 'certificate') return 'login';
  if (GRANTS.has(type)) return 'grant';
  return ISSUING.has(type) ? 'issuing' : undefined;
}

/** An object that the new primary has withdrawn again. */
export interface Withdrawal {
  readonly object: StoredObject;
  readonly kind: AccessKind;
  /** That holds it, unless that was disabled. */
  readonly mount: MountEntry | undefined;
  /** It was withdrawn by this time. */
  readonly untilMs: number;
  /** It may have created other login credentials, so any token may come from it. */
  readonly isEscalated: boolean;
  /** Of an entity or a group member, with those that were merged into it. */
  readonly entityIds?: readonly string[] | undefined;
  /** Whether it may have given access below a path, which begins at the root namespace. */
  readonly reaches: (path: string) => boolean;
}

type Origin = 'certain' | 'possible' | undefined;
const possibleIf = (condition: boolean): Origin => (condition ? 'possible' : undefined);

/** @param holder undefined if nothing is known of it */
function mayHaveHeld(
  { object, entityIds }: Withdrawal,
  holder: Pick<KnownToken, 'entityId' | 'entry'> | undefined,
): boolean {
  if (!holder || object.type === 'namespace') return true;
  if (entityIds) return entityIds.includes(holder.entityId);
  return holder.entityId !== '' || (object.type === 'policy' && (holder.entry?.policies.includes(object.name) ?? true));
}

function loginOrigin({ object, mount }: Withdrawal, { entry, creator, namespace }: KnownToken): Origin {
  if (object.type === 'certificate') return possibleIf(creator === '');
  const prefix = mount && prefixOf(mount);
  // A summary does not say how its token was obtained.
  if (!entry) return possibleIf(creator === '' || prefix === TOKEN_MOUNT);
  if (prefix === undefined || namespace.id !== mount?.namespace.id || !entry.path.startsWith(prefix)) return undefined;
  const source = entry.sources[object.type];
  if (source === undefined) return possibleIf(prefix !== TOKEN_MOUNT);
  return source === object.name.toLowerCase() ? 'certain' : undefined;
}

function tokenOrigin(withdrawal: Withdrawal, token: KnownToken, { all }: DerivedTokens): Origin {
  const { object, kind, untilMs, isEscalated, reaches } = withdrawal;
  const login = kind === 'login' ? loginOrigin(withdrawal, token) : undefined;
  // A user whose policy mapping was deleted can still log in, and that deletion is never repeated.
  if (token.creator === object.saltedTokenId || (login === 'certain' && object.repeat)) return 'certain';
  if (kind === 'issuing' || token.createdMs > untilMs || !reaches(token.namespace.path + TOKEN_MOUNT)) return undefined;
  const isGranted =
    kind === 'grant' &&
    (token.creator !== '' || object.type === 'namespace') &&
    mayHaveHeld(withdrawal, all.get(token.creator));
  // Before data format 5, an orphan does not name its creator.
  const isUntraced = token.creator === '' && token.entry?.path.startsWith(`${TOKEN_MOUNT}create`) === true;
  return login ?? possibleIf(isEscalated || isGranted || isUntraced);
}

function leaseOrigin(withdrawal: Withdrawal, lease: KnownLease, { all }: DerivedTokens): Origin {
  const { object, kind, mount, untilMs, reaches } = withdrawal;
  if (lease.saltedTokenId === object.saltedTokenId || lease.batchToken?.saltedId === object.name) return 'certain';
  if (!reaches(lease.namespace.path + lease.path)) return undefined;
  if (kind === 'issuing') {
    if (lease.mountAccessor !== mount?.accessor) return undefined;
    const [, ...names] = lease.path.slice(mount.path.length).split('/');
    return names.join('/') === object.name ? 'certain' : possibleIf(names.includes(object.name));
  }
  const holder = all.get(lease.saltedTokenId);
  // The lease of an ended token is still there if its revocation has failed.
  if (!lease.batchToken && !holder?.entry) return 'possible';
  return possibleIf(
    kind === 'grant' && lease.issuedMs <= untilMs && mayHaveHeld(withdrawal, lease.batchToken ?? holder),
  );
}

export interface Obtained {
  readonly tokens: readonly KnownToken[];
  readonly leases: readonly KnownLease[];
}

/** Leases that end with a listed token are left out. */
export function attribute(withdrawal: Withdrawal, derived: DerivedTokens): Record<NonNullable<Origin>, Obtained> {
  const tokens = Map.groupBy(derived.tokens, (token) => tokenOrigin(withdrawal, token, derived));
  const leases = Map.groupBy(derived.leases, (lease) => leaseOrigin(withdrawal, lease, derived));
  const certain = derived.withDescendants(tokens.get('certain') ?? []);
  const possible = [...derived.withDescendants(tokens.get('possible') ?? [])].filter((token) => !certain.has(token));
  const exists = ({ entry, type }: KnownToken): boolean => entry !== undefined || type === 'batch';
  return {
    certain: { tokens: [...certain].filter(exists), leases: leases.get('certain') ?? [] },
    possible: { tokens: possible.filter(exists), leases: leases.get('possible') ?? [] },
  };
}
