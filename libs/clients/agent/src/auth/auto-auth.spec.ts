import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import { ManualClock, until } from '@coffer/testing';
import type { MethodConfig } from '../config/agent-config.ts';
import { TestServer } from '../test-server.fixture.ts';
import { AutoAuth } from './auto-auth.ts';

describe('auto-auth', () => {
  const server = new TestServer();
  let folder: string;
  let clock: ManualClock;
  let startedMs: number;
  let end: AbortController;
  const tokens: string[] = [];

  beforeAll(() => server.open());
  afterAll(() => server.close());
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'auto-auth-'));
    writeFileSync(join(folder, 'role'), 'r1\n');
    writeFileSync(join(folder, 'secret'), 's1\n');
    clock = new ManualClock();
    startedMs = clock.nowMs();
    end = new AbortController();
    tokens.length = 0;
    server.seen.length = 0;
  });
  afterEach(() => {
    end.abort();
    rmSync(folder, { recursive: true });
  });

  const method = (more: Partial<MethodConfig> = {}): MethodConfig => ({
    type: 'approle',
    minBackoffSeconds: 1,
    maxBackoffSeconds: 8,
    exitOnError: false,
    config: { role_id_file_path: join(folder, 'role'), secret_id_file_path: join(folder, 'secret') },
    ...more,
  });

  const auth = (more?: Partial<MethodConfig>): AutoAuth =>
    new AutoAuth(method(more), server.world(clock), ({ text }) => void tokens.push(text));

  const requests = (): readonly string[] => server.seen.map(({ request }) => request.replace(/ \/v1\/auth\//, ' '));
  const given = (token: string, seconds: number) => ({
    body: { auth: { client_token: token, lease_duration: seconds, renewable: true } },
  });

  /** Goes on in steps, until the server was asked so often. */
  async function onTo(count: number, stepMs: number): Promise<void> {
    while (server.seen.length < count) await clock.advance(stepMs);
    await until(() => server.seen.length >= count);
  }

  it.each([true, false])(
    'takes a new JWT from its file, and logs in with it if that is enabled: %s',
    async (reauthenticates) => {
      const path = join(folder, 'jwt');
      writeFileSync(path, 'one');
      server.answer = ({ body }) => given((JSON.parse(body) as { jwt: string }).jwt, 0);
      void auth({ type: 'jwt', config: { path, role: 'r' }, pollSeconds: 1, reauthenticates }).run(end.signal);
      await until(() => tokens.length === 1);
      await clock.advance(5000);
      writeFileSync(path, Buffer.from('\uFEFFtwo\r\n', 'utf16le'));
      while (existsSync(path)) await clock.advance(1000);
      if (reauthenticates) await until(() => tokens.length === 2);
      await clock.advance(5000);
      expect(tokens).toEqual(reauthenticates ? ['one', 'two'] : ['one']);
    },
  );

  it('names the cause where a file of credentials is not text', async () => {
    writeFileSync(join(folder, 'secret'), Buffer.from('p\u00e4ss', 'latin1'));
    await expect(auth({ exitOnError: true }).run(end.signal)).rejects.toThrow(/secret cannot be read: .*UTF-8/);
  });

  it('renews a token after two thirds, and logs in anew where a renewal is short', async () => {
    const renewals = [300, 300, 100];
    server.answer = ({ request }) =>
      request.endsWith('login') ? given(`t${String(tokens.length)}`, 300) : given('', renewals.shift() ?? 0);
    void auth().run(end.signal);
    await until(() => tokens.length === 1);
    await clock.advance(199_000);
    expect(requests()).toEqual(['PUT approle/login']);
    await onTo(5, 1000);
    await until(() => tokens.length === 2);
    expect(requests()).toEqual([
      'PUT approle/login',
      'PUT token/renew-self',
      'PUT token/renew-self',
      'PUT token/renew-self',
      'PUT approle/login',
    ]);
    // The file was removed once it was read.
    expect(server.seen.map(({ body }) => body).at(-1)).toBe('{"role_id":"r1","secret_id":"s1"}');
  });

  it('asks about a token that was refused, and replaces it where it is gone', async () => {
    let isGone = false;
    server.answer = ({ request }) =>
      request.endsWith('login')
        ? given(`t${String(tokens.length)}`, 300)
        : isGone
          ? { status: 403, body: { errors: ['permission denied'] } }
          : { body: { data: {} } };
    const own = auth();
    void own.run(end.signal);
    await until(() => tokens.length === 1);
    own.doubt('another');
    own.doubt('t0');
    await until(() => requests().length === 2);
    expect(tokens).toEqual(['t0']);
    isGone = true;
    await clock.advance(1);
    own.doubt('t0');
    await until(() => tokens.length === 2);
    expect(requests()).toEqual([
      'PUT approle/login',
      'GET token/lookup-self',
      'GET token/lookup-self',
      'PUT approle/login',
    ]);
  });

  it('renews a token in time that is doubted every minute', async () => {
    server.answer = ({ request }) => (request.startsWith('PUT') ? given('t0', 300) : { body: { data: {} } });
    const own = auth();
    void own.run(end.signal);
    await until(() => tokens.length === 1);
    for (let asked = 2; asked <= 4; asked++) {
      await clock.advance(60_000);
      own.doubt('t0');
      await until(() => requests().length === asked);
    }
    await onTo(5, 1000);
    expect(requests().slice(1)).toEqual([...Array<string>(3).fill('GET token/lookup-self'), 'PUT token/renew-self']);
    expect(clock.nowMs() - startedMs).toBeLessThan(205_000);
  });

  it('pauses between logins though its last token is still refused', async () => {
    server.answer = ({ request }) => {
      if (request.endsWith('lookup-self')) return { status: 403, body: { errors: ['no'] } };
      if (request.endsWith('login') && tokens.length > 0) return { status: 500, body: { errors: ['no'] } };
      return given('t0', 300);
    };
    const own = auth();
    void own.run(end.signal);
    await until(() => tokens.length === 1);
    own.doubt('t0');
    await until(() => requests().length === 3);
    own.doubt('t0');
    // The clock stands still: time enough for more logins, if there were no pause.
    for (let turn = 0; turn < 5; turn++)
      await new ApiClient(server.world().settings).send({ method: 'GET', path: 'auth/token/other' });
    expect(requests().filter((request) => request === 'PUT approle/login')).toHaveLength(2);
  });

  it('pauses between logins whose tokens are all refused at once', async () => {
    server.answer = ({ request }) =>
      request.endsWith('login') ? given(`t${String(tokens.length)}`, 300) : { status: 403, body: { errors: ['no'] } };
    const own = auth();
    void own.run(end.signal);
    for (const count of [1, 2]) {
      await until(() => tokens.length === count);
      own.doubt(tokens.at(-1) ?? '');
    }
    await until(() => requests().length >= 4);
    // The clock stands still: time enough for another login, if there were no pause.
    for (let turn = 0; turn < 5; turn++)
      await new ApiClient(server.world().settings).send({ method: 'PUT', path: 'auth/other/login' });
    expect(tokens).toHaveLength(2);
    while (tokens.length < 3) await clock.advance(250);
  });

  it('reads the file of a token again that was in its last second', async () => {
    server.answer = () => ({ body: { data: { ttl: 0, expire_time: '2026-01-01T00:00:00Z' } } });
    void auth({ type: 'token_file', config: { token_file_path: join(folder, 'secret') } }).run(end.signal);
    await until(() => tokens.length === 1);
    writeFileSync(join(folder, 'secret'), 'next');
    await clock.advance(1000);
    await until(() => tokens.length === 2);
    expect(tokens).toEqual(['s1', 'next']);
  });

  it('tries again after failures', async () => {
    server.answer = () => (server.seen.length < 4 ? { status: 500, body: { errors: ['no'] } } : given('t', 300));
    void auth().run(end.signal);
    await onTo(4, 250);
    await until(() => tokens.length === 1);
  });

  it('gives up at once where it is told to, and says why', async () => {
    rmSync(join(folder, 'role'));
    await expect(auth({ exitOnError: true }).run(end.signal)).rejects.toThrow(
      /role cannot be read: no such file or directory/,
    );
    expect(server.seen).toEqual([]);
  });

  it('hands out a wrapped token as it came, and asks for another before its end', async () => {
    server.answer = () => ({ body: { wrap_info: { token: `w${String(tokens.length)}`, ttl: 60 } } });
    void auth({ wrapTtl: '60s' }).run(end.signal);
    await until(() => tokens.length === 1);
    expect(tokens).toEqual(['{"token":"w0","ttl":60}']);
    await onTo(2, 1000);
    expect(clock.nowMs() % 1000).toBe(0);
    await until(() => tokens.length === 2);
    expect(requests()).toEqual(['PUT approle/login', 'PUT approle/login']);
  });
});
