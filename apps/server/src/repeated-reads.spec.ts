import { systemClock } from '@coffer/kernel';
import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

let aheadMs = 0;
const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs };
const { node, rootToken, handle, close } = await wholeNode(new InmemBackend(), 1 << 24, clock);
afterAll(close);

interface Heard {
  readonly status: number;
  readonly data: Data | null | undefined;
}

async function read(token: string, path: string, { namespace = '' } = {}): Promise<Heard> {
  const { status, body } = await handle(await node.namespaces.resolve(namespace, path), token, 'read', {});
  return { status, data: (JSON.parse(body as string) as { readonly data?: Data }).data };
}

async function ask(path: string, data: Data = {}, operation: Operation = 'update', namespace = ''): Promise<Data> {
  const rendered = await handle(await node.namespaces.resolve(namespace, path), rootToken, operation, data);
  if (rendered.status >= 300)
    throw new Error(`${operation} ${path}: ${String(rendered.status)} ${String(rendered.body)}`);
  const body = JSON.parse((rendered.body as string | undefined) ?? '{}') as {
    readonly data?: Data;
    readonly auth?: Data;
  };
  return body.auth ?? body.data ?? {};
}

const READS = 'path "secret/*" { capabilities = ["read"] }';
const tokenOf = async (data: Data, path = 'auth/token/create-orphan'): Promise<string> =>
  String((await ask(path, { policies: ['reads'], ...data })).client_token);

/** Reads twice, so that every cache on the way is filled. */
async function warm(token: string, path: string, more = {}): Promise<Heard> {
  await read(token, path, more);
  const heard = await read(token, path, more);
  expect(heard).toMatchObject({ status: 200 });
  return heard;
}

const SECRET = 'secret/data/app';
await ask('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
let token = '';
beforeEach(async () => {
  aheadMs = 0;
  await ask('sys/policies/acl/reads', { policy: READS });
  await ask(SECRET, { data: { a: 'first' } });
  token = await tokenOf({});
});

describe('a read that succeeded before', () => {
  it('shows each change of the secret', async () => {
    await warm(token, SECRET);
    await ask(SECRET, { data: { a: 'second' } });
    expect(await read(token, SECRET)).toMatchObject({ data: { data: { a: 'second' } } });
    await warm(token, SECRET);
    await ask(SECRET, {}, 'delete');
    expect((await read(token, SECRET)).status).toBe(404);
  });

  it('ends when the version of the secret does', async () => {
    await ask('secret/metadata/short', { delete_version_after: '1m' });
    await ask('secret/data/short', { data: { a: 1 } });
    await warm(token, 'secret/data/short');
    aheadMs = 60_001;
    expect(await read(token, 'secret/data/short')).toMatchObject({ status: 404, data: { data: null } });
  });

  it('ends with the token, by its time and by its revocation', async () => {
    const short = await tokenOf({ ttl: '1m' });
    await warm(short, SECRET);
    await warm(token, SECRET);
    aheadMs = 60_001;
    expect((await read(short, SECRET)).status).toBe(403);
    expect((await read(token, SECRET)).status).toBe(200);
    await ask('auth/token/revoke', { token });
    expect((await read(token, SECRET)).status).toBe(403);
  });

  it('ends with each policy that it was allowed by: changed, deleted, or at its time', async () => {
    await warm(token, SECRET);
    await ask('sys/policies/acl/reads', { policy: 'path "secret/*" { capabilities = ["deny"] }' });
    expect((await read(token, SECRET)).status).toBe(403);
    await ask('sys/policies/acl/reads', { policy: READS, ttl: '1m' });
    await warm(token, SECRET);
    aheadMs = 60_001;
    expect((await read(token, SECRET)).status).toBe(403);
    aheadMs = 0;
    await ask('sys/policies/acl/reads', { policy: READS });
    await warm(token, SECRET);
    await ask('sys/policies/acl/reads', {}, 'delete');
    expect((await read(token, SECRET)).status).toBe(403);
  });

  it('ends with what the entity of the token may do, and with the entity', async () => {
    const { id } = await ask('identity/entity', { name: 'somebody' });
    await ask('identity/group', { name: 'group', member_entity_ids: [id], policies: ['reads'] });
    await ask('auth/token/roles/any', { allowed_entity_aliases: ['*'], orphan: true });
    const accessor = await node.asRoot(({ router }) =>
      Promise.resolve(router.mount({ id: 'root', path: '' }, 'auth/token/')?.entry.accessor ?? ''),
    );
    await ask('identity/entity-alias', { name: 'alias', canonical_id: id, mount_accessor: accessor });
    const own = await tokenOf({ policies: ['default'], entity_alias: 'alias' }, 'auth/token/create/any');
    await warm(own, SECRET);
    await ask('identity/group/name/group', { member_entity_ids: [id], policies: [] });
    expect((await read(own, SECRET)).status).toBe(403);
    await ask('identity/group/name/group', { member_entity_ids: [id], policies: ['reads'] });
    await warm(own, SECRET);
    await ask(`identity/entity/id/${String(id)}`, { disabled: true });
    expect((await read(own, SECRET)).status).toBe(403);
  });

  it('is closed with its namespace, and gone with its mount', async () => {
    await ask('sys/namespaces/team');
    const there = { namespace: 'team' };
    await ask('sys/mounts/kv', { type: 'kv', options: { version: '1' } }, 'update', 'team');
    await ask('kv/a', { b: 'c' }, 'update', 'team');
    await warm(rootToken, 'kv/a', there);
    const { unlock_key: key } = await ask('sys/namespaces/api-lock/lock/team');
    expect((await read(rootToken, 'kv/a', there)).status).toBe(503);
    await ask('sys/namespaces/api-lock/unlock/team', { unlock_key: key });
    await warm(rootToken, 'kv/a', there);
    await ask('sys/mounts/kv', {}, 'delete', 'team');
    expect((await read(rootToken, 'kv/a', there)).status).toBe(404);
  });

  it('tells the time that a token has left to the second', async () => {
    const short = await tokenOf({ ttl: '1m', policies: ['default'] });
    const { data } = await read(short, 'auth/token/lookup-self');
    aheadMs = 30_000;
    const later = await read(short, 'auth/token/lookup-self');
    expect(Number(data?.ttl) - Number(later.data?.ttl)).toBeGreaterThanOrEqual(30);
    await warm(token, SECRET);
    expect(await warm(rootToken, 'auth/token/lookup-self')).toMatchObject({ data: { ttl: 0 } });
  });
});

describe('a node that is sealed', () => {
  it('serves no read that succeeded before', async () => {
    await warm(token, SECRET);
    await node.seal();
    expect((await read(token, SECRET)).status).toBe(503);
  });
});
