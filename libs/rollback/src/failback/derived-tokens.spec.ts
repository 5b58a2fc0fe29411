import type { MountEntry } from '@coffer/core-api';
import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { attribute } from './attribution.ts';
import type { Obtained, Withdrawal } from './attribution.ts';
import { DerivedTokens } from './derived-tokens.ts';
import type { Store } from './derived-tokens.ts';

const PROMOTED_MS = 1000;
const SHARED_TERM = 1;
const REVOKED = { type: 'token', name: 'accessor', saltedTokenId: 'revoked' };
const DEFAULTS = { parent: '', role: '', path: 'auth/token/create', namespace: ROOT_NAMESPACE, createdMs: PROMOTED_MS };

const mount = (path: string) => ({ table: 'auth', path, namespace: ROOT_NAMESPACE }) as MountEntry;
const tokens = (all: Record<string, object>) =>
  Object.entries(all).map(([saltedId, more]) => ({ ...DEFAULTS, saltedId, accessor: saltedId, ...more }));

/** @param terms by storage key, or by accessor for its record. The default is the shared term. */
function derived(
  stored: Record<string, object>,
  ended: Record<string, object> = {},
  leases: object[] = [],
  terms: Record<string, number> = {},
) {
  const byKey = new Map<string, object>([
    ...tokens(stored).map((token) => [tokenRecords.tokenKey(token.saltedId), token] as const),
    ...tokens(ended).map((token) => [`sys/token/summary/${token.saltedId}`, token] as const),
    ...leases.map((lease, at) => [`sys/expire/id/root/${String(at)}`, lease] as const),
  ]);
  const store = {
    keys: ({ from, to }: { from: string; to: string }) =>
      [...byKey.keys()].filter((key) => key >= from && key < to).sort(),
    getParsed: (key: string) => byKey.get(key),
    termOf: (key: string) => terms[key] ?? SHARED_TERM,
    accessorKeyOf: (accessor: string) => accessor,
  } as unknown as Store;
  /** @returns the names of what it has obtained; with `?` where that is only possible */
  return async (object: object, holder?: MountEntry, more: Partial<Withdrawal> = {}) => {
    const withdrawal = {
      object,
      kind: holder ? 'login' : 'token',
      mount: holder,
      untilMs: 2000,
      reaches: () => true,
      ...more,
    };
    const { certain, possible } = attribute(
      withdrawal as Withdrawal,
      await DerivedTokens.read(store, [ROOT_NAMESPACE], { promotedMs: PROMOTED_MS, sharedTerm: SHARED_TERM }),
    );
    const names = (found: Obtained) => [
      ...found.tokens.map(({ accessor }) => accessor),
      ...found.leases.map(({ path }) => path),
    ];
    return [...names(certain), ...names(possible).map((name) => `${name}?`)];
  };
}

describe('the tokens that a withdrawn credential obtained', () => {
  it('include the orphans of tokens that have ended or are being revoked', async () => {
    const found = derived(
      { ending: { creator: 'child', revoking: true }, orphan: { creator: 'ending' }, other: { creator: 'root' } },
      { child: { creator: 'revoked' } },
    );
    expect(await found(REVOKED)).toEqual(['ending', 'orphan']);
  });

  it('include the descendants of a login', async () => {
    const login = { path: 'auth/people/login/ann', internal: { username: 'ann' } };
    const found = derived({ login, child: { parent: 'login' }, orphan: { creator: 'child' } });
    const user = { type: 'user', name: 'ann' };
    expect(await found(user, mount('people/'))).toEqual(['login', 'child', 'orphan']);
    expect(await found(user, mount('others/'))).toEqual([]);
  });

  it('include those of a token role', async () => {
    const found = derived({ own: { role: 'ci', path: 'auth/token/create/ci' }, other: { parent: 'root' } });
    expect(await found({ type: 'role', name: 'ci' }, mount('token/'))).toEqual(['own']);
  });

  it('may include any login while a policy mapping existed, or a credential that it may have created', async () => {
    const path = 'auth/ldap/login/ann';
    const found = derived({ login: { path }, later: { path, createdMs: 2001 } });
    expect(await found({ type: 'group', name: 'admins' }, mount('ldap/'))).toEqual(['login?']);
    expect([await found(REVOKED), await found(REVOKED, undefined, { isEscalated: true })]).toEqual([[], ['login?']]);
  });

  it('may include what a member of a group created', async () => {
    const older = { createdMs: 0, entityId: 'absorbed' };
    const found = derived({
      older,
      other: { ...older, entityId: 'bob' },
      a: { creator: 'older' },
      b: { creator: 'other' },
    });
    expect(await found({ type: 'group-member' }, undefined, { kind: 'grant', entityIds: ['ann', 'absorbed'] })).toEqual(
      ['a?'],
    );
  });

  it('come with the leases of a role, and those that could not be revoked', async () => {
    const lease = { secret: {}, namespace: ROOT_NAMESPACE, issuedMs: PROMOTED_MS, saltedTokenId: 'ended' };
    const found = derived({}, {}, [
      { ...lease, path: 'db/creds/app' },
      { ...lease, path: 'db/creds/other', saltedTokenId: 'revoked' },
    ]);
    expect(await found({ type: 'role', name: 'app' }, mount('db/'), { kind: 'issuing' })).toEqual(['db/creds/app']);
    expect(await found(REVOKED)).toEqual(['db/creds/other', 'db/creds/app?']);
  });

  it('include what a clock that was set back dated before the failover, but not what was only renewed', async () => {
    const token = { creator: 'revoked', createdMs: 0 };
    const lease = { secret: {}, namespace: ROOT_NAMESPACE, issuedMs: 0, saltedTokenId: 'revoked' };
    const written = [
      ...['created', tokenRecords.tokenKey('created'), tokenRecords.tokenKey('renewed')],
      ...['sys/token/summary/batch', 'sys/token/created/revoked/batch', 'sys/token/summary/older'],
      ...['sys/expire/id/root/0', leaseRecords.tokenKey('revoked', 'root', '0'), 'sys/expire/id/root/1'],
    ];
    const found = derived(
      { created: token, renewed: token, successor: { creator: 'older' } },
      { batch: { ...token, type: 'batch' }, older: token },
      ['issued', 'extended'].map((path, at) => ({ ...lease, path, id: String(at) })),
      Object.fromEntries(written.map((key) => [key, SHARED_TERM + 1])),
    );
    expect(await found(REVOKED)).toEqual(['created', 'batch', 'issued']);
  });

  it('exclude what an orphan from before the failover created', async () => {
    const found = derived({ older: { creator: 'revoked', createdMs: PROMOTED_MS - 1 }, child: { parent: 'older' } });
    expect(await found(REVOKED)).toEqual([]);
  });
});
