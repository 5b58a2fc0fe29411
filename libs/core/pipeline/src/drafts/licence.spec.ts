import { jest } from '@jest/globals';
import { field } from '@coffer/sdk';
import { draftWorld } from './draft-world.fixture.ts';
import { notePath } from './note.fixture.ts';

type World = Awaited<ReturnType<typeof draftWorld>>;

describe('a licence', () => {
  it('is for the widest folder in which all is granted, and holds no body', async () => {
    const w = await draftWorld();
    const licence = (await w.write('a/b/c', { rawBody: Buffer.from('{}') })).makeLicence();
    expect(licence).toMatchObject({ base: 'notes/note/', folder: 'notes/note/', terms: { restName: 'name' } });
    expect([licence?.request.rawBody, { ...licence?.request.data }]).toEqual([undefined, {}]);
    w.facts.folder = 'notes/note/a/';
    expect((await w.write('a/b/c')).makeLicence()?.folder).toBe('notes/note/a/');
    expect((await w.write('a')).makeLicence()).toBeUndefined();
  });

  function declare(w: World, traits: object, ...others: readonly object[]): void {
    w.state.sudo = true;
    w.router.add({ ...w.mount, type: { ...w.mount.type, paths: [{ ...notePath, ...traits }, ...others] as never } });
  }
  const recorded = { enabled: true, works: true, request: () => undefined, response: () => undefined };
  it.each<readonly [string, (w: World) => unknown]>([
    ['an audit device', (w) => Object.assign(w.services, { audit: recorded })],
    ['a rate limit', (w) => Object.assign(w.services.quotas, { limitsRequests: true })],
    ['a limit of uses', (w) => (w.state.uses = 5)],
    ['a limit of addresses', (w) => (w.state.cidrs = ['10.0.0.0/8'])],
    ['a barrier that lends no key', (w) => jest.spyOn(w.barrier, 'lendKey').mockReturnValue(undefined)],
    ['a path that needs sudo', (w) => declare(w, { sudo: ['update'] })],
    ['a path for all', (w) => declare(w, { unauthenticated: true, optionalToken: true })],
    ['another path that begins alike', (w) => declare(w, {}, { ...notePath, pattern: 'note/special' })],
    ['a parameter that does not take the rest', (w) => declare(w, { pattern: 'note/:name' })],
    [
      'names that fold',
      (w) => declare(w, { fields: { ...notePath.fields, name: field.name('Name.', { spelling: 'folded' }) } }),
    ],
    ['no room for records', (w) => w.services.records.close()],
  ])('is not given with %s', async (_, prepare) => {
    const w = await draftWorld();
    prepare(w);
    const answer = await w.write('a');
    expect([answer.status, answer.makeLicence()]).toEqual([200, undefined]);
  });

  it.each([
    { headers: { 'idempotency-key': 'k'.repeat(20) } },
    { headers: { 'x-vault-mfa': 'a:1' } },
    { wrapTtlSeconds: 60 },
    { data: { more: 'x', unknown: 1 } },
  ])('is not given to a request with %j', async (request) => {
    const answer = await (await draftWorld()).write('a', request);
    expect([answer.status, answer.makeLicence()]).toEqual([200, undefined]);
  });

  it('is not given where a policy has changed since its write began', async () => {
    const w = await draftWorld();
    const answer = await w.write('a');
    await w.transactor.run((tx) => tx.put('sys/policy/p', Buffer.from('other')));
    expect(answer.makeLicence()).toBeUndefined();
  });
});

describe('a drafter', () => {
  it('makes the answer of the whole way, and no plaintext leaves it', async () => {
    const w = await draftWorld();
    const { draft } = await w.licensed('a');
    const made = draft('a', 'canary');
    const whole = await w.write('a', { id: made.requestId, data: { more: 'canary' } });
    expect(made.body).toBe(whole.body);
    expect(made.ops.map((op) => op.kind === 'put' && Buffer.from(op.value).includes('canary'))).toEqual([false]);
  });

  it('lacks a record until it is shared, and one that is large for ever', async () => {
    const w = await draftWorld();
    const { drafter, tryDraft } = await w.licensed();
    expect(drafter.draft({ requestId: 'r', rest: 'a', data: {}, nowMs: 0 })).toBe('lacks');
    await w.write('large', { data: { more: 'x'.repeat(40_000) } });
    expect(tryDraft('large', {})).toBe('lacks');
  });

  it('makes no draft of what is unusual', async () => {
    const { tryDraft } = await (await draftWorld()).licensed();
    for (const data of [{ more: 'nothing' }, { more: 'quiet' }, { unknown: 1 }])
      expect(tryDraft('a', data)).toBeUndefined();
    expect(() => tryDraft('a', { more: 'bad' })).toThrow('that is bad');
    expect(() => tryDraft('blind-but-reading', {})).toThrow('does not declare');
  });

  it('makes no draft that holds much', async () => {
    const { tryDraft } = await (await draftWorld()).licensed();
    expect(tryDraft('a', { more: 'x'.repeat(70_000) })).toBeUndefined();
  });

  it('reads records of an older key, also one that was shared under it', async () => {
    const w = await draftWorld();
    for (const name of ['shared', 'stored']) await w.write(name);
    (await w.licensed()).draft('shared');
    await w.barrier.rotate();
    const { draft, commit } = await w.licensed();
    await commit(draft('shared'), draft('stored'));
    expect([await w.note('shared'), await w.note('stored')]).toEqual(['xy', 'xy']);
  });
});
