import { Readable } from 'node:stream';
import type { MountEntry } from '@coffer/core-api';
import { tokenRecords } from '@coffer/core-tokens';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { DerivedTokens } from './derived-tokens.ts';

const PROMOTED_MS = 1000;
const REVOKED = { type: 'token', name: 'accessor', saltedTokenId: 'revoked' };
const DEFAULTS = { parent: '', role: '', path: 'auth/token/create', namespace: ROOT_NAMESPACE, createdMs: PROMOTED_MS };

const mount = (path: string) => ({ table: 'auth', path, namespace: ROOT_NAMESPACE }) as MountEntry;
const tokens = (all: Record<string, object>) =>
  Object.entries(all).map(([saltedId, more]) => ({ ...DEFAULTS, saltedId, accessor: saltedId, ...more }));

function derived(stored: Record<string, object>, ended: Record<string, object> = {}): DerivedTokens {
  const byKey = new Map(tokens(stored).map((token) => [tokenRecords.tokenKey(token.saltedId), token]));
  const store = {
    keys: ({ from }: { from: string }) => [...byKey.keys()].filter((key) => key >= from).sort(),
    getParsed: (key: string) => byKey.get(key),
  } as unknown as ParsingBackend;
  return new DerivedTokens(store, [ROOT_NAMESPACE], { formerCreators: () => Readable.from(tokens(ended)) });
}

describe('the tokens that a withdrawn credential obtained', () => {
  it('include the orphans of tokens that have ended or are being revoked', async () => {
    const found = derived(
      { ending: { creator: 'child', revoking: true }, orphan: { creator: 'ending' }, other: { creator: 'root' } },
      { child: { creator: 'revoked' } },
    );
    expect(await found.of(REVOKED, undefined, PROMOTED_MS)).toEqual(['orphan']);
  });

  it('include the descendants of a login', async () => {
    const login = { path: 'auth/people/login/ann', internal: { username: 'ann' } };
    const found = derived({ login, child: { parent: 'login' }, orphan: { creator: 'child' } });
    const user = { type: 'user', name: 'ann' };
    expect(await found.of(user, mount('people/'), PROMOTED_MS)).toEqual(['login', 'child', 'orphan']);
    expect(await found.of(user, mount('others/'), PROMOTED_MS)).toEqual([]);
  });

  it('include those of a token role', async () => {
    const found = derived({ own: { role: 'ci', path: 'auth/token/create/ci' }, other: {} });
    expect(await found.of({ type: 'role', name: 'ci' }, mount('token/'), PROMOTED_MS)).toEqual(['own']);
  });

  it('exclude what an orphan from before the failover created', async () => {
    const found = derived({ older: { creator: 'revoked', createdMs: PROMOTED_MS - 1 }, child: { parent: 'older' } });
    expect(await found.of(REVOKED, undefined, PROMOTED_MS)).toEqual([]);
  });
});
