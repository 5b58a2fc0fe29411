import { describeEngine, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { RABBITMQ_ADMIN, runRabbitmq } from '@coffer/testing/databases';
import type { RunningRabbitmq } from '@coffer/testing/databases';
import { RabbitmqEngine } from './rabbitmq.engine.ts';

const ALL = { configure: '.*', write: '.*', read: '.*' };
const ROLE = { tags: 'management,monitoring', vhosts: JSON.stringify({ '/': ALL }) };

describe('the rabbitmq engine', () => {
  let broker: RunningRabbitmq;
  const engines: OpenEngine[] = [];
  const connection = () => ({ connection_uri: broker.url, ...RABBITMQ_ADMIN });

  /** What the management API says to a user. */
  async function ask(path: string, as: { readonly username?: unknown; readonly password?: unknown } = RABBITMQ_ADMIN) {
    const credentials = Buffer.from(`${String(as.username)}:${String(as.password)}`).toString('base64');
    const answer = await fetch(`${broker.url}/api/${path}`, { headers: { authorization: `Basic ${credentials}` } });
    return { status: answer.status, body: (await answer.json()) as unknown };
  }
  const usersLike = async (pattern: RegExp): Promise<readonly string[]> => {
    const { body } = await ask('users');
    return (body as readonly { readonly name: string }[]).map(({ name }) => name).filter((name) => pattern.test(name));
  };
  async function open(options: EngineOptions = {}): Promise<OpenEngine> {
    const engine = await openEngine(new RabbitmqEngine(), options);
    engines.push(engine);
    await engine.update('config/connection', connection());
    await engine.update('roles/app', ROLE);
    return engine;
  }

  beforeAll(async () => {
    broker = await runRabbitmq();
  });
  afterAll(async () => {
    for (const engine of engines) await engine.close();
    await broker.program.remove();
  });

  describeEngine('rabbitmq', new RabbitmqEngine(), {
    prepare: async (engine) => {
      await engine.update('config/connection', connection());
      await engine.update('config/lease', { ttl: 60, max_ttl: 120 });
      await engine.update('roles/plain', ROLE);
    },
    unanswered: ['config/connection'],
  });

  it('makes a user with the tags and permissions of the role, for as long as the lease', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('config/lease', { ttl: '1h', max_ttl: '2h' });
    const topics = { '/': { 'amq.topic': { write: 'orders', read: '.*' } } };
    await engine.update('roles/app', { ...ROLE, vhost_topics: JSON.stringify(topics) });
    const answer = await engine.read('creds/app', {}, { caller: { displayName: 'ldap-ann/ö' } });
    const user = answer?.data ?? {};
    const { username } = user;
    expect(username).toMatch(/^ldap-ann\/ö-[0-9a-f-]{36}$/);
    expect(answer?.secret).toMatchObject({ ttlSeconds: 3600, maxTtlSeconds: 7200, renewable: true });
    expect(await ask('whoami', user)).toMatchObject({
      status: 200,
      body: { name: username, tags: ['management', 'monitoring'] },
    });
    const path = encodeURIComponent(String(username));
    expect((await ask(`users/${path}/permissions`)).body).toEqual([{ user: username, vhost: '/', ...ALL }]);
    const topic = { user: username, vhost: '/', exchange: 'amq.topic', write: 'orders', read: '.*' };
    expect((await ask(`users/${path}/topic-permissions`)).body).toEqual([topic]);
    expect(await engine.renew(answer, 0)).toMatchObject({ ttlSeconds: 3600 });
    await engine.revoke(answer);
    expect((await ask('whoami', user)).status).toBe(401);
    await engine.revoke(answer);
  });

  it('revokes at the former address, also while the new one is down', async () => {
    const engine = await open({ conflicts: true });
    const creds = await engine.read('creds/app');
    const pointTo = (connection_uri: string) =>
      engine.update('config/connection', { ...connection(), connection_uri, verify_connection: false });
    await pointTo('http://127.0.0.1:1');
    await expect(engine.revoke(creds)).rejects.toMatchObject({ status: 500 });
    expect((await ask('whoami', creds?.data)).status).toBe(401);
    await pointTo(broker.url.replace('127.0.0.1', 'localhost'));
    await engine.revoke(creds);
    expect(engine.warnings).toEqual([]);
  });

  it('leaves no user behind whom it could not give all permissions', async () => {
    const engine = await open();
    await engine.update('roles/half', { vhosts: JSON.stringify({ '/': ALL, missing: ALL }) });
    await engine.update('config/connection', { ...connection(), username_template: 'half-{{uuid}}' });
    await expect(engine.read('creds/half')).rejects.toMatchObject({
      status: 400,
      clientTexts: [expect.stringContaining('permissions in the vhost missing: 400: ') as string],
    });
    await engine.idle();
    expect(await usersLike(/^half-/)).toEqual([]);
  });

  it('removes the user of a request whose node was lost', async () => {
    const engine = await open();
    broker.program.signal('SIGSTOP');
    const failed = expect(engine.read('creds/app', {}, { caller: { displayName: 'lost' } })).rejects.toThrow();
    await new Promise((resolve) => setTimeout(resolve, 100));
    const next = await engine.takenOver();
    broker.program.signal('SIGCONT');
    await failed;
    await next.idle();
    await next.clock.advance(10_000);
    await next.idle();
    expect(await usersLike(/^lost-/)).toEqual([]);
    expect([...(await next.stored()).keys()]).toEqual(['config/connection', 'role/app']);
    await next.close();
  });

  it('takes neither the name of a user who is there, nor the user', async () => {
    const engine = await open();
    await engine.update('config/connection', { ...connection(), username_template: 'one-{{.RoleName}}' });
    const both = await Promise.allSettled([engine.read('creds/app'), engine.read('creds/app')]);
    expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    await engine.idle();
    const [given] = both.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    expect((await ask('whoami', given?.data)).status).toBe(200);
    // As after a crash: an attempt of the same name is undone late.
    await engine.withType((type, own) =>
      type.intentTypes?.[0]?.undo?.(
        own,
        { username: 'one-app', passwordHash: 'of another' },
        new AbortController().signal,
      ),
    );
    expect(await usersLike(/^one-app$/)).toEqual(['one-app']);
    await engine.revoke(given);
    const next = await engine.read('creds/app');
    // As after a crash, too: the former lease is revoked once more.
    await engine.revoke(given);
    expect((await ask('whoami', next?.data)).status).toBe(200);
    await engine.revoke(next);
    expect(await usersLike(/^one-app$/)).toEqual([]);
    expect([...(await engine.stored()).keys()]).toEqual(['config/connection', 'role/app']);
  });

  it('says what is wrong with a connection, and keeps none that does not work', async () => {
    const engine = await open();
    for (const [fields, status, message] of [
      [{ connection_uri: 'localhost:15672' }, 400, 'connection_uri: expected the address'],
      [{ connection_uri: '' }, 400, 'missing connection_uri'],
      [{ username_template: '{{.Nothing}}' }, 400, 'Nothing'],
      [{ password: 'wrong' }, 500, 'failed to validate the connection: RabbitMQ returned an error while'],
      [{ connection_uri: 'http://127.0.0.1:1' }, 500, 'failed to validate the connection: 127.0.0.1:1: '],
    ] as const) {
      const sent = engine.update('config/connection', { ...connection(), ...fields });
      await expect(sent).rejects.toMatchObject({ status, message: expect.stringContaining(message) as string });
    }
    await engine.read('creds/app');
    await engine.update('config/connection', { ...connection(), password_policy: 'missing' });
    await expect(engine.read('creds/app')).rejects.toThrow('missing');
    const fresh = await openEngine(new RabbitmqEngine());
    await fresh.update('roles/app', ROLE);
    await expect(fresh.read('creds/app')).rejects.toThrow('write config/connection first');
    await fresh.close();
  });

  it('says whether the broker lets its user in', async () => {
    const engine = await open();
    expect(await engine.update('check')).toBeUndefined();
    await engine.update('config/connection', { ...connection(), password: 'wrong', verify_connection: false });
    await expect(engine.update('check')).rejects.toMatchObject({ status: 500 });
    const empty = await openEngine(new RabbitmqEngine());
    engines.push(empty);
    await expect(empty.update('check')).rejects.toThrow('write config/connection first');
  });

  it('reads permissions in any case, and warns of a misspelt one', async () => {
    const engine = await open();
    await engine.update('roles/typo', { vhosts: '{"/": {"Read": "a", "wirte": "b"}}' });
    expect(engine.warnings).toEqual([expect.stringContaining('"wirte" permits nothing')]);
    expect((await engine.read('roles/typo'))?.data).toEqual({
      tags: '',
      vhosts: { '/': { configure: '', write: '', read: 'a' } },
      vhost_topics: null,
    });
  });

  it('refuses roles that say nothing, or no permissions', async () => {
    const engine = await open();
    for (const [fields, message] of [
      [{}, 'both tags and vhosts not specified'],
      [{ vhosts: 'words' }, 'failed to unmarshal vhosts: '],
      [{ vhosts: '{"/": 1}' }, 'failed to unmarshal vhosts: "/": expected a JSON object'],
      [{ vhosts: '{"/": {"read": 1}}' }, 'vhosts: "/": expected a regular expression as read'],
      [{ tags: 'a', vhost_topics: '{"/": {"x": []}}' }, 'vhost_topics: "/": "x": expected a JSON object'],
      [{ vhosts: `[${'[],'.repeat(30_000)}1]` }, 'at most 50000 members'],
    ] as const)
      await expect(engine.update('roles/wrong', fields)).rejects.toThrow(message);
    for (const name of ['..', '']) {
      await engine.update('roles/dots', { vhosts: JSON.stringify({ [name]: {} }) });
      await expect(engine.read('creds/dots')).rejects.toThrow(`"${name}" cannot be the name of a user or a vhost`);
    }
  });
});
