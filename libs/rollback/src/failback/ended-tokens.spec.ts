import type { Comparison } from '@coffer/core-api';
import { PART_RECORDS } from '@coffer/core-parts';
import { TOKEN_SOURCES, encodeJson } from '@coffer/core-records';
import type { LostObject, LostRecord } from '@coffer/sdk';
import { PresentState } from '../comparison/present-state.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { withoutImpliedEndings } from './ended-tokens.ts';
import type { StoredObject } from './stored-report.ts';

const key = `${TOKEN_SOURCES}id`;
const DELETED = { generation: 'lost', origin: { prefix: 'auth/approle/', name: 'web' } };

async function described(
  replaced: object,
  surviving?: object,
  isFromBeforeFork = true,
): Promise<LostObject | undefined> {
  const viewOf = (value?: object) => ({ getJson: () => value });
  const comparison = { isFromBeforeFork: () => isFromBeforeFork } as unknown as Comparison;
  const record = { key, name: 'id', replaced: viewOf(replaced), surviving: viewOf(surviving) } as unknown as LostRecord;
  return (await PART_RECORDS[TOKEN_SOURCES]?.describe?.(record, comparison)) as LostObject | undefined;
}

/** Returns the status of an object while the new primary has this record. */
async function statusWith(object: LostObject | undefined, record: object | undefined): Promise<string> {
  const store = { get: (wanted: string) => (wanted === key && record ? encodeJson(record) : undefined) };
  const services = { namespaces: { within: (top: unknown) => [top], mountsWithin: () => [] } };
  const state = await PresentState.of({
    services: () => services,
    raft: store,
    barrier: store,
  } as unknown as RollbackDeps);
  return (await state.show({ ...object, id: '1', key, digest: '' } as StoredObject, 0)).status;
}

describe('tokens that ended only on the former primary', () => {
  it.each([undefined, { generation: 'shared' }])('stay open until the new one ends them too: %j', async (shared) => {
    const object = await described(DELETED, shared);
    expect(object).toMatchObject({ type: 'ended-tokens', name: 'auth/approle/web', impact: 'access' });
    expect(await statusWith(object, shared)).toBe('open');
    expect(await statusWith(object, { ...shared, isNarrowed: true })).toBe('open');
    expect(await statusWith(object, { generation: 'repeated' })).toBe('resolved');
  });

  it('are not reported for a mere change, or if the new primary has ended them', async () => {
    expect(await described({ isNarrowed: true })).toBeUndefined();
    expect(await described({ ...DELETED, isNarrowed: true }, DELETED)).toBeUndefined();
    expect(await described(DELETED, { generation: 'own' }, false)).toBeUndefined();
    expect(await described(DELETED, { generation: 'shared', isNarrowed: true }, false)).toBeDefined();
  });

  it('are not listed beside the deletion that ends them', () => {
    const ended = (name: string) =>
      ({ type: 'ended-tokens', change: 'revoked', namespace: '', mount: 'auth/token/', name }) as const;
    const others = [
      { type: 'role', change: 'deleted', namespace: '', mount: 'auth/approle/', name: 'gone' },
      { type: 'role', change: 'changed', namespace: '', mount: 'auth/approle/', name: 'web' },
      { type: 'role', change: 'deleted', namespace: 'team/', mount: 'auth/approle/', name: 'web' },
      { type: 'mount', change: 'disabled', namespace: '', mount: 'sys/', name: 'auth/old/' },
    ] as const;
    const endings = ['auth/approle/gone', 'auth/approle/web', 'auth/old/'].map(ended);
    expect(withoutImpliedEndings([...others, ...endings])).toEqual([...others, ended('auth/approle/web')]);
  });
});
