import { jest } from '@jest/globals';
import { StorageError } from '@coffer/storage';
import type { Settled } from './draft-desk.ts';
import { PREFIX, draftWorld } from './draft-world.fixture.ts';
import type { Draft } from './drafter.ts';

type World = Awaited<ReturnType<typeof draftWorld>>;

const names = ({ answered }: Settled<Draft>): readonly string[] => answered.map(({ rest }) => rest);
const change = (w: World, key: string) => w.transactor.run((tx) => tx.put(key, Buffer.from('"other"')));

/** The next write of the store waits until it is let go. */
function holdWrite(w: World): () => void {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const write = w.backend.write.bind(w.backend);
  jest.spyOn(w.backend, 'write').mockImplementationOnce((batch) => promise.then(() => write(batch)));
  return () => resolve(undefined);
}

describe('drafts', () => {
  it('are one batch, which all read and the next draft finds', async () => {
    const w = await draftWorld();
    const { draft, drafter, commit } = await w.licensed('a');
    expect(await w.note('a')).toBe('x');
    const [index, used] = [w.barrier.appliedIndex(), w.barrier.keyStatus().encryptions];
    const settled = await commit(draft('a'), draft('b'));
    expect([names(settled), await w.note('a'), await w.note('b')]).toEqual([['a', 'b'], 'xy', 'y']);
    expect([w.barrier.appliedIndex(), w.barrier.keyStatus().encryptions]).toEqual([index + 1, used + 2]);
    expect(settled.rendered).toMatchObject({ status: 200, body: undefined });
    expect(w.services.stateTokens.indexOf(settled.rendered.headers['x-vault-index'] ?? '')).toBe(index + 1);
    const next = drafter.draft({ requestId: 'r', rest: 'a', data: { more: 'z' }, nowMs: 0 });
    expect(next).toMatchObject({ body: expect.stringContaining('xyz') as string });
  });

  it('tell the store how many they are, which may spare them a read round', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const epochForWrite = jest.fn<(requests?: number) => undefined>();
    Object.assign(w.services.barrier, { epochForWrite });
    await commit(draft('a'), draft('b'));
    expect(epochForWrite.mock.calls).toEqual([[2]]);
  });

  it('are under way, and within their mount, until they are committed', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const letGo = holdWrite(w);
    const settled = commit(draft('a'));
    await new Promise(setImmediate);
    const request = { id: 'for-a', path: 'notes/note/a', connection: { remotePort: 7 } };
    expect([w.inFlight.all.map((flight) => flight.request), w.gate.inside]).toMatchObject([[request], 1]);
    letGo();
    await settled;
    expect([w.inFlight.size, w.gate.inside]).toEqual([0, 0]);
  });

  it('send their events where somebody listens', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    w.facts.isHeard = true;
    await commit(draft('a'), draft('a'), draft('b'));
    expect(w.told.map(({ path }) => path)).toEqual(['a', 'b']);
  });

  it('stay good where their records are shared once more', async () => {
    const { draft, commit } = await (await draftWorld()).licensed();
    const made = draft('a');
    draft('a');
    expect(names(await commit(made))).toEqual(['a']);
  });
});

describe('one draft is left out', () => {
  it('where its record has changed, also back to what it was', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const drafts = [draft('a'), draft('b'), draft('c')];
    await w.write('a');
    await w.write('b');
    await w.transactor.run((tx) => tx.delete(`${PREFIX}b`));
    expect([names(await commit(...drafts)), await w.note('a')]).toEqual([['c'], 'x']);
  });

  it('where an earlier one of its batch writes the same record', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const settled = await commit(draft('a', '1'), draft('a', '2'), draft('blind', '1'), draft('blind', '2'));
    expect([names(settled), await w.note('a'), await w.note('blind')]).toEqual([['a', 'blind'], '1', '1']);
  });

  it('where an earlier one of its batch writes a record that it only reads', async () => {
    const { draft, commit } = await (await draftWorld()).licensed();
    const reading = { ...draft('a'), ops: draft('b').ops };
    expect((await commit(draft('a'), reading)).answered).toHaveLength(1);
  });

  it('where a commit under way changes its record, and the others do not wait for that', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const letGo = holdWrite(w);
    const other = w.write('a');
    expect(names(await commit(draft('a'), draft('b')))).toEqual(['b']);
    letGo();
    await other;
  });

  it('where its record changes between its check and the commit', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    w.facts.isHeard = true;
    const drafts = [draft('a'), draft('b')];
    jest.spyOn(w.mount.context.events, 'send').mockImplementationOnce(() => change(w, `${PREFIX}a`));
    expect([names(await commit(...drafts)), await w.note('a')]).toEqual([['b'], 'other']);
  });

  it('outside of the folder, for a folder, or with a key of another mount', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const foreign = { ...draft('b'), ops: [{ kind: 'delete', key: 'logical/other/b' }] as const };
    expect(names(await commit(draft('a/'), foreign, draft('c')))).toEqual(['c']);
    w.facts.folder = 'notes/note/own/';
    const narrow = await w.licensed('own/first');
    expect(names(await narrow.commit(narrow.draft('a'), narrow.draft('own/a')))).toEqual(['own/a']);
  });
});

describe('nothing is written, and all go the whole way', () => {
  const fail = (code: StorageError['code']) => (w: World) =>
    jest.spyOn(w.backend, 'write').mockRejectedValueOnce(new StorageError(code, code));

  const decide = (w: World, more: object) => Object.assign(w.acl, { decide: () => ({ allowed: true, ...more }) });

  it.each<readonly [string, (w: World) => unknown]>([
    ['the token has changed', (w) => change(w, 'sys/token/id/s1')],
    ['the token is good no more', (w) => (w.state.good = false)],
    ['a policy has changed', (w) => change(w, 'sys/policy/p')],
    ['the rules refuse', (w) => (w.state.allowed = false)],
    ['the mount is being changed', (w) => w.gate.close()],
    ['the mount is being removed', (w) => Object.assign(w.mount.entry, { tainted: true })],
    ['the mount is starting', (w) => Object.assign(w.mount, { starting: Promise.resolve() })],
    ['another instance serves the mount', (w) => w.router.add({ ...w.mount })],
    ['the barrier has another key', (w) => w.barrier.rotate()],
    ['the rules grant one kind of write', (w) => decide(w, { onlyAs: 'update' })],
    ['the rules want an approval', (w) => decide(w, { controlGroup: {} })],
    ['the state is being replaced', (w) => (w.facts.isReplacing = true)],
    ['the node is sealed', (w) => (w.state.sealed = true)],
    ['the node is a standby', (w) => (w.state.role = 'standby')],
    [
      'nobody confirms the lead',
      (w) => jest.spyOn(w.barrier, 'readBarrier').mockImplementation(() => Promise.reject(new Error('no'))),
    ],
    ['the lead is lost', fail('epoch-lost')],
    ['the batch is too large', fail('too-large')],
  ])('where %s', async (_, happen) => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    const made = draft('a');
    await happen(w);
    expect([names(await commit(made)), await w.note('a'), w.inFlight.size]).toEqual([[], undefined, 0]);
  });

  it('where the node leads anew while it confirms its lead', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    w.facts.ha = { role: 'active', epoch: 2, sinceMs: 0 };
    const write = jest.spyOn(w.backend, 'write');
    expect([names(await commit(draft('a'))), write.mock.calls]).toEqual([[], []]);
  });

  it('where the namespace is gone', async () => {
    const w = await draftWorld();
    const { draft, licence } = await w.licensed();
    const namespace = { id: 'n1', path: 'team/' };
    const mount = { ...w.mount, entry: { ...w.mount.entry, namespace } };
    w.router.add(mount);
    w.services.answers.outdate();
    const basis = { ...licence.basis, since: w.services.answers.now };
    const inTeam = {
      ...licence,
      basis,
      request: { ...licence.request, namespace },
      route: { ...licence.route, mount },
    };
    for (const [name, isThere] of [
      ['a', true],
      ['b', false],
    ] as const) {
      Object.assign(w.services.namespaces, { isThere: () => isThere });
      w.pipeline.drafts.share(inTeam, name);
      expect(names(await w.pipeline.drafts.commit(inTeam, [draft(name)]))).toEqual(isThere ? [name] : []);
    }
  });

  it('where a policy changes while the transaction reads', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    jest.spyOn(w.services.events, 'isHeard').mockImplementationOnce(() => change(w, 'sys/policy/p').then(() => false));
    expect([names(await commit(draft('a'))), await w.note('a')]).toEqual([[], undefined]);
  });

  it('but not where the commit may have taken effect: that is told', async () => {
    const w = await draftWorld();
    const { draft, commit } = await w.licensed();
    fail('in-doubt')(w);
    const settled = await commit(draft('a'), draft('a'));
    expect(names(settled)).toEqual(['a']);
    expect(settled.rendered).toMatchObject({ status: 503, body: expect.stringContaining('unknown') as string });
  });
});
