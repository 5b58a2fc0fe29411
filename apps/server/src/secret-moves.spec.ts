import { ManualClock, SeededRandom, testSeed } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';

const { ask, done, tokenWith, close } = await askedNode();
afterAll(close);

const SEED = Number(process.env.COFFER_MOVES_SEED ?? testSeed(20_261_224));
const STEPS = Number(process.env.COFFER_MOVES ?? 400);

await done('sys/mounts/one', { type: 'kv' });
await done('sys/mounts/two', { type: 'kv', options: { version: '2' } });
await done('sys/mounts/three', { type: 'kv', options: { version: '2' } });
await done('sys/mounts/keys', { type: 'transit' });

let folders = 0;
/** An own folder in a store. */
const folder = (store = 'two'): string => `${store}/f${String(folders++)}/`;
const data = (path: string): string => path.replace(/^(two|three)\//, '$1/data/');
const metadata = (path: string): string => path.replace(/^(two|three)\//, '$1/metadata/');
const write = (path: string, value: unknown) =>
  done(data(path), path.startsWith('one/') ? { value } : { data: { value } });
const take = async (kind: 'copy' | 'move', from: string, to: string, more = {}, token?: string): Promise<unknown> => {
  const answer = await ask('update', `sys/secrets/${kind}`, { from, to, ...more }, token);
  return answer.status === 200 ? answer.data.secrets : [answer.status, answer.errors];
};
const statusOf = async (path: string): Promise<number> => (await ask('read', path)).status;

describe('moving secrets', () => {
  it('takes versions, their times and states, and the metadata along', async () => {
    const [from, to] = [`${folder()}a`, `${folder('three')}b`];
    for (const value of [1, 2, 3, 4]) await write(from, value);
    await done(metadata(from), { custom_metadata: { owner: 'ann' }, max_versions: 7 });
    await done(from.replace('two/', 'two/destroy/'), { versions: [1] });
    await done(from.replace('two/', 'two/delete/'), { versions: [2] });
    const before = (await ask('read', metadata(from), { attribution: true })).data;
    expect(await take('move', from, to)).toEqual([{ from, to, versions: 4 }]);
    expect((await ask('read', metadata(to), { attribution: true })).data).toEqual(before);
    expect((await ask('read', data(to), { version: 3 })).data).toMatchObject({ data: { value: 3 } });
    await done(to.replace('three/', 'three/undelete/'), { versions: [2] });
    expect((await ask('read', data(to), { version: 2 })).data).toMatchObject({ data: { value: 2 } });
    expect(await statusOf(metadata(from))).toBe(404);
    await write(to, 5);
    expect((await ask('read', data(to))).data).toMatchObject({ metadata: { version: 5 } });
  });

  it('is refused in a dry run for what the new place does not take', async () => {
    const [from, to] = [`${folder()}a`, `${folder('one')}a`];
    for (const value of [1, 2]) await write(from, value);
    expect(await take('move', from, to, { dry_run: true })).toEqual([400, expect.stringContaining('KV version 1')]);
    expect(await statusOf(data(from))).toBe(200);
  });

  it('shows what would be replaced, and replaces it on demand alone', async () => {
    const [from, to] = [folder(), folder()];
    for (const name of ['a', 'b/c']) await write(from + name, name);
    await write(`${to}b/c`, 'former');
    await write(`${to}b/c`, 'former');
    const preview = [
      { from: `${from}a`, to: `${to}a`, versions: 1 },
      { from: `${from}b/c`, to: `${to}b/c`, versions: 1, replaces: 2 },
    ];
    expect(await take('move', from, to, { dry_run: true })).toEqual(preview);
    expect(await take('move', from, to)).toEqual([400, expect.stringContaining(`"${to}b/c" already exists`)]);
    expect(await statusOf(data(`${from}a`))).toBe(200);
    expect(await statusOf(data(`${to}a`))).toBe(404);
    expect(await take('move', from, to, { overwrite: true })).toEqual(preview);
    expect((await ask('read', data(`${to}b/c`))).data).toMatchObject({
      data: { value: 'b/c' },
      metadata: { version: 1 },
    });
    expect(await statusOf(data(`${from}a`))).toBe(404);
  });

  it('goes from version 1 to 2, and back where nothing is lost', async () => {
    const [one, two] = [`${folder('one')}a`, `${folder()}a`];
    await write(one, 'x');
    expect(await take('copy', one, two)).toHaveLength(1);
    expect((await ask('read', data(two))).data).toMatchObject({ data: { value: 'x' }, metadata: { version: 1 } });
    expect(await take('move', two, `${one}2`)).toHaveLength(1);
    expect((await ask('read', `${one}2`)).data).toEqual({ value: 'x' });
    await write(two, 'x');
    await write(two, 'y');
    expect(await take('move', two, `${one}3`)).toEqual([400, expect.stringContaining('has versions or metadata')]);
    expect(await statusOf(data(two))).toBe(200);
  });

  it.each([
    ['', 'two/x', 'from is required'],
    ['two/a', '', 'to is required'],
    ['two/../sys/a', 'two/x', "cannot have the segments '.' or '..'"],
    ['two/a', 'two/..', "cannot have the segments '.' or '..'"],
    ['/two/a', 'two/x', 'cannot have empty segments'],
    ['two//a', 'two/x', 'cannot have empty segments'],
    ['two/a\u0000', 'two/x', 'or non-printable characters'],
    // No request could reach them there.
    ['two/a', 'two/x\u200b', 'or non-printable characters'],
    ['two/a', 'two/x\u2028', 'or non-printable characters'],
    ['two/a', `two/${'x'.repeat(10_000)}`, 'more than 8192 characters'],
    ['two/a', 'two/a', 'the same secret'],
    ['two/a/', 'two/a/b/', 'cannot be inside the source'],
    ['two/', 'two/b', 'cannot be inside the source'],
    ['keys/a', 'two/x', 'not in a KV mount of this namespace'],
    ['two/a', 'nowhere/x', 'not in a KV mount of this namespace'],
    ['sys/mounts', 'two/x', 'not in a KV mount of this namespace'],
  ])('refuses to take %j to %j', async (from, to, text) => {
    await write('two/a', 1);
    for (const kind of ['copy', 'move'] as const)
      expect(await take(kind, from, to)).toEqual([400, expect.stringContaining(text)]);
  });

  it('says of what is not there that it is not there', async () => {
    expect(await take('move', 'two/none', 'two/x')).toEqual([404, 'secret "two/none" not found']);
    expect(await take('move', 'two/none/', 'two/x/')).toEqual([404, 'no secrets found under "two/none/"']);
  });

  it('takes names as they are, blanks and all', async () => {
    const at = folder();
    await write(`${at} Root`, 1);
    expect(await take('move', `${at} Root`, `${at}ＲＯＯＴ`)).toHaveLength(1);
    expect((await ask('list', metadata(at))).data).toEqual({ keys: ['ＲＯＯＴ'] });
  });
});

describe('who moves secrets', () => {
  const MOVE = 'path "sys/secrets/*" { capabilities = ["update"] }';
  const from = folder();
  const to = folder('three');
  const rule = (path: string, ...capabilities: string[]): string =>
    `path "${path}*" { capabilities = ${JSON.stringify(capabilities)} }`;
  const REMOVES = rule(metadata(from), 'delete', 'list');
  const READS = rule(data(from), 'read');
  const UNDELETES = rule(from.replace('two/', 'two/undelete/'), 'update');
  const WRITES = rule(data(to), 'create', 'update');
  beforeEach(() => write(`${from}a`, 'hush'));

  it('may read them, or is trusted with all of them', async () => {
    const reader = await tokenWith([MOVE, READS, WRITES].join('\n'));
    expect(await take('copy', `${from}a`, `${to}a`, {}, reader)).toHaveLength(1);
    const trusted = await tokenWith([MOVE.replace('update', 'update", "sudo'), REMOVES, WRITES].join('\n'));
    expect(await take('copy', `${from}a`, `${to}b`, {}, trusted)).toHaveLength(1);
    expect(await take('move', from, `${to}tree/`, {}, trusted)).toHaveLength(1);
    expect((await ask('read', data(`${to}tree/a`))).data).toMatchObject({ data: { value: 'hush' } });
  });

  it.each([
    ['may not ask for it', [REMOVES, READS, WRITES]],
    ['may not delete them where they are', [MOVE, READS, WRITES, rule(metadata(from), 'list', 'read')]],
    ['may not write them where they go', [MOVE, REMOVES, READS, rule(data(to), 'list')]],
    // Another token of the same client may read there.
    ['may not read them', [MOVE, REMOVES, WRITES]],
  ])('is refused who %s', async (_, rules) => {
    const token = await tokenWith(rules.join('\n'));
    expect(await take('move', `${from}a`, `${to}c`, {}, token)).toEqual([403, expect.any(String)]);
    // Nor does it learn whether there is such a secret.
    expect(await take('move', `${from}none`, `${to}c`, {}, token)).toEqual([403, expect.any(String)]);
    expect(await take('move', `${from}a`, `${to}c`, { dry_run: true }, token)).toEqual([403, expect.any(String)]);
    expect(await statusOf(data(`${from}a`))).toBe(200);
    expect(await statusOf(data(`${to}c`))).toBe(404);
  });

  it('may read each version, and bring back what was deleted', async () => {
    const at = `${from}versions`;
    for (const value of [1, 2, 3]) await write(at, value);
    const newest = `path "${data(at)}" { capabilities = ["read"]\n denied_parameters = { version = [] } }`;
    const narrow = await tokenWith([MOVE, newest, UNDELETES, WRITES].join('\n'));
    expect(await take('copy', at, `${to}d`, {}, narrow)).toEqual([403, expect.any(String)]);
    await done(at.replace('two/', 'two/delete/'), { versions: [2] });
    const reader = await tokenWith([MOVE, READS, WRITES].join('\n'));
    expect(await take('copy', at, `${to}d`, {}, reader)).toEqual([403, expect.any(String)]);
    const restorer = await tokenWith([MOVE, READS, UNDELETES, WRITES].join('\n'));
    expect(await take('copy', at, `${to}d`, {}, restorer)).toHaveLength(1);
  });

  it('needs to delete what is replaced, and to list a folder', async () => {
    await write(`${to}there`, 1);
    const token = await tokenWith([MOVE, REMOVES, READS, WRITES].join('\n'));
    expect(await take('move', `${from}a`, `${to}there`, { overwrite: true }, token)).toEqual([403, expect.any(String)]);
    const blind = await tokenWith([MOVE, rule(metadata(from), 'delete'), READS, WRITES].join('\n'));
    expect(await take('move', from, `${to}tree2/`, {}, blind)).toEqual([403, expect.any(String)]);
  });
});

it('take turns, however many are asked for', async () => {
  // A copy may wait for ten seconds, so the clock stands still.
  const node = await askedNode(new ManualClock());
  try {
    await node.done('sys/mounts/kv', { type: 'kv', options: { version: '2' } });
    await node.done('kv/data/a', { data: { value: 'x'.repeat(100_000) } });
    const copies = Array.from({ length: 60 }, (_, at) => ({ from: 'kv/a', to: `kv/copy-${String(at)}` }));
    const results = await Promise.all(copies.map((copy) => node.done('sys/secrets/copy', copy)));
    expect(results.map(({ secrets }) => secrets)).toEqual(copies.map((copy) => [{ ...copy, versions: 1 }]));
  } finally {
    await node.close();
  }
});

/** What there is by the model: the values of all versions, by path. */
type Model = Map<string, readonly number[]>;

describe(`moves at random (COFFER_MOVES_SEED=${String(SEED)})`, () => {
  const random = new SeededRandom(SEED);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const root = ['two/m/', 'three/m/'] as const;
  const place = (isFolder: boolean): string => {
    const depth = random.below(3);
    const parts = Array.from({ length: depth }, () => `${pick(['a', 'b', 'ab'])}/`).join('');
    return pick(root) + parts + (isFolder ? '' : pick(['a', 'b', 'x']));
  };
  const pairsOf = (model: Model, from: string, to: string): readonly (readonly [string, string])[] =>
    from.endsWith('/')
      ? [...model.keys()].filter((path) => path.startsWith(from)).map((path) => [path, to + path.slice(from.length)])
      : model.has(from)
        ? [[from, to]]
        : [];

  it('agree with a model', async () => {
    const model: Model = new Map();
    let moved = 0;
    for (let step = 0; step < STEPS; step++) {
      if (random.below(3) === 0) {
        const path = place(false);
        await write(path, step);
        model.set(path, [...(model.get(path) ?? []), step].slice(-10));
        continue;
      }
      const isFolder = random.below(2) === 0;
      const [kind, from, to] = [pick(['copy', 'move'] as const), place(isFolder), place(isFolder)];
      const overwrite = random.below(2) === 0;
      const pairs = pairsOf(model, from, to);
      const isWrong = isFolder ? to.startsWith(from) : to === from;
      const isTaken = pairs.some(([, target]) => model.has(target));
      const expected = isWrong ? 400 : pairs.length === 0 ? 404 : isTaken && !overwrite ? 400 : 200;
      const { status } = await ask('update', `sys/secrets/${kind}`, { from, to, overwrite });
      expect([step, kind, from, to, status]).toEqual([step, kind, from, to, expected]);
      if (status !== 200) continue;
      moved += 1;
      const values = pairs.map(([path, target]) => [target, model.get(path) ?? []] as const);
      if (kind === 'move') for (const [path] of pairs) model.delete(path);
      for (const [target, versions] of values) model.set(target, versions);
    }
    expect(moved).toBeGreaterThan(STEPS / 20);
    const { data: found } = await ask('read', 'sys/secrets/search', { text: '/m/', limit: 10_000 });
    expect(new Set(found.keys as readonly string[])).toEqual(new Set(model.keys()));
    for (const [path, versions] of model) {
      const { data: newest } = await ask('read', data(path));
      expect([path, newest.data]).toEqual([path, { value: versions.at(-1) }]);
      const { data: all } = await ask('read', metadata(path));
      expect([path, Object.keys(all.versions as object)]).toHaveLength(2);
      expect(Object.keys(all.versions as object)).toHaveLength(versions.length);
    }
  });
});
