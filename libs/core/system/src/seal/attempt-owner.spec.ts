import { attemptsWorld } from './attempts.fixture.ts';
import { outcome } from '../test-world.fixture.ts';

type Data = Record<string, unknown>;

const INIT = { secret_shares: 3, secret_threshold: 2 };
/** A caller without a token, through an opened listener, and one with another token than the default one. */
const STRANGER = { token: undefined };
const COLLEAGUE = { token: { accessor: 'a2', displayName: 'userpass-ann' } };

/** Both kinds of attempts behave alike. */
const KINDS = [
  { kind: 'rekeying', at: 'rekey/init', give: 'rekey/update', begin: INIT },
  { kind: 'root generation', at: 'generate-root/attempt', give: 'generate-root/update', begin: {} },
] as const;

describe.each(KINDS)('a $kind', ({ at, give, begin }) => {
  function world() {
    const { call, seal } = attemptsWorld();
    const ask = async (who: object, operation: 'read' | 'update' | 'delete', sent: Data = {}): Promise<Data> =>
      (await outcome(call(operation, at, sent, who))) as Data;
    const share = (who: object, nonce: unknown, index: number): Promise<unknown> =>
      outcome(call('update', give, { nonce, key: seal.share(index) }, who));
    return { ask, share };
  }

  it('is ended by its nonce, which its beginner alone is told, or by a token', async () => {
    const { ask, share } = world();
    const { nonce } = await ask(STRANGER, 'update', begin);
    expect(nonce).toMatch(/^[0-9a-f-]{36}$/);
    for (const who of [STRANGER, COLLEAGUE]) expect(await ask(who, 'read')).toMatchObject({ started: true, nonce: '' });
    expect(await share(STRANGER, 'guessed', 0)).toEqual([400, expect.not.stringContaining(String(nonce))]);
    for (const sent of [{}, { nonce: '' }, { nonce: 'guessed' }])
      expect(await ask(STRANGER, 'delete', sent)).toEqual([400, expect.stringContaining('nonce: canceling requires')]);
    expect(await share(STRANGER, nonce, 0)).toMatchObject({ nonce, progress: 1 });
    await ask(STRANGER, 'delete', { nonce });
    expect(await ask(STRANGER, 'read')).toMatchObject({ started: false });
    await ask(STRANGER, 'update', begin);
    await ask(COLLEAGUE, 'delete');
    expect(await ask(STRANGER, 'read')).toMatchObject({ started: false });
  });

  it('gives way to that of a token where a stranger began it, and never the other way round', async () => {
    const { ask, share } = world();
    const { nonce: first } = await ask(STRANGER, 'update', begin);
    expect(await ask(STRANGER, 'update', begin)).toEqual([400, expect.stringContaining('already in progress')]);
    const { nonce } = await ask({}, 'update', begin);
    expect(nonce).not.toBe(first);
    for (const who of [STRANGER, COLLEAGUE])
      expect(await ask(who, 'update', begin)).toEqual([400, expect.stringContaining('already in progress')]);
    expect(await share(STRANGER, first, 0)).toMatchObject([400, expect.stringContaining('incorrect nonce')]);
    expect(await share(STRANGER, nonce, 0)).toMatchObject({ progress: 1 });
  });

  it('says who began it; to strangers, only of what kind', async () => {
    const { ask } = world();
    const { nonce } = await ask(COLLEAGUE, 'update', begin);
    const told = { started_by: 'userpass-ann at 10.0.0.1', started_time: '2023-11-14T22:13:20.000Z', nonce };
    expect(await ask({}, 'read')).toMatchObject({ ...told, started_by_caller: false });
    expect(await ask(COLLEAGUE, 'read')).toMatchObject({ ...told, started_by_caller: true });
    expect(await ask(STRANGER, 'read')).toMatchObject({ started_by: 'a client with a token', nonce: '' });
    await ask({}, 'delete');
    await ask(STRANGER, 'update', begin);
    expect(await ask({}, 'read')).toMatchObject({ started_by: 'a client without a token at 10.0.0.1', nonce: '' });
  });
});

it('lets strangers neither read nor change the nonce of a verification', async () => {
  const { call, seal } = attemptsWorld();
  const ask = async (operation: 'read' | 'update' | 'delete', path: string, sent: Data, who: object = STRANGER) =>
    (await outcome(call(operation, `rekey/${path}`, sent, who))) as Data;
  const { nonce } = await ask('update', 'init', { ...INIT, require_verification: true });
  await ask('update', 'update', { nonce, key: seal.share(0) });
  const { verification_nonce: proof } = await ask('update', 'update', { nonce, key: seal.share(1) });
  expect(proof).toMatch(/^[0-9a-f-]{36}$/);
  expect(await ask('read', 'init', {})).not.toHaveProperty('verification_nonce');
  expect(await ask('read', 'verify', {})).toMatchObject({ started: true, nonce: '' });
  for (const [path, sent] of [
    ['update', { nonce, key: seal.share(0) }],
    ['verify', { nonce: 'x', key: seal.share(0) }],
  ] as const)
    expect(await ask('update', path, sent)).toEqual([400, expect.not.stringContaining(String(proof))]);
  expect(await ask('delete', 'verify', { nonce: 'x' })).toEqual([
    400,
    expect.stringContaining('nonce: canceling requires'),
  ]);
  const again = await ask('delete', 'verify', { nonce: proof });
  expect(again.nonce).not.toBe(proof);
  expect(await ask('read', 'verify', {}, {})).toMatchObject({ nonce: again.nonce });
});
