import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { STRANGE_ANSWERS, describeEngine, openEngine, withStranger } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { access } from './access.ts';
import { NomadEngine } from './nomad.engine.ts';
import { tokenSecret } from './token.ts';

// e2e/vault/nomad.test.mjs has a real Nomad, in a network namespace of its own.

describeEngine('nomad', new NomadEngine(), {
  prepare: async (engine) => {
    await engine.update('config/access', { address: 'http://127.0.0.1:1', token: 'none' });
    await engine.update('config/lease', { ttl: 60 });
    await engine.update('role/plain', { policies: 'plain' });
  },
  unanswered: ['creds/:name'],
});

describe('the nomad engine', () => {
  it('says what is wrong with a configuration', async () => {
    const engine = await openEngine(new NomadEngine());
    await engine.update('role/app', { policies: 'plain' });
    await expect(engine.read('creds/app')).rejects.toThrow('the connection to Nomad is not configured');
    const address = 'http://127.0.0.1:1';
    for (const [fields, message] of [
      [{}, 'address: expected the URL of Nomad'],
      [{ address: '127.0.0.1:1', token: 'x' }, 'address: expected the URL of Nomad'],
      [{ address, token: 'x', max_token_name_length: -1 }, 'max_token_name_length must not be negative'],
      [{ address }, 'ECONNREFUSED'],
    ] as const)
      await expect(engine.update('config/access', fields)).rejects.toThrow(message);
    await engine.update('config/access', { address, token: 'x', client_cert: 'x', ca_cert: 'x' });
    expect(engine.warnings).toEqual([
      expect.stringContaining('no effect without each other'),
      expect.stringContaining('ca_cert is not in PEM format'),
      expect.stringContaining('client_cert is not in PEM format'),
    ]);
    for (const other of [{ address: 'http://127.0.0.1:2' }, { ca_cert: '' }])
      await expect(engine.update('config/access', other)).rejects.toThrow('token must be sent again');
    await engine.close();
  });

  it('drops empty policy names, and the newline after a token', async () => {
    const engine = await openEngine(new NomadEngine());
    await engine.update('role/app', { policies: 'a,,b,' });
    expect((await engine.read('role/app'))?.data?.policies).toEqual(['a', 'b']);
    for (const policies of [',', [''], [' ']])
      await expect(engine.update('role/app', { policies })).rejects.toThrow('policies cannot be empty');
    const address = 'http://127.0.0.1:1';
    await engine.update('config/access', { address, token: 'own\n' });
    expect((await access.get(engine.mount.view))?.token).toBe('own');
    for (const token of ['\n', 'a\nb'])
      await expect(engine.update('config/access', { address, token })).rejects.toThrow('token: expected');
    await engine.close();
  });

  it.each(STRANGE_ANSWERS)('takes nothing for done where another server responds %d %j', (status, body) =>
    withStranger(status, body, async (address) => {
      const failed = { code: 'outside-failed' };
      const engine = await openEngine(new NomadEngine());
      await expect(engine.update('config/access', { address })).rejects.toMatchObject(failed);
      await engine.update('config/access', { address, token: 'own' });
      await engine.update('role/app', { policies: 'plain' });
      await expect(engine.read('creds/app')).rejects.toMatchObject(failed);
      await expect(engine.revoke({ secret: tokenSecret.grant({ accessorId: 'an-id' }) })).rejects.toMatchObject(failed);
      await engine.close();
    }),
  );
});

describe('a token whose response is lost', () => {
  /** Names by accessor. */
  const tokens = new Map<string, unknown>();
  let created = 0;
  let engine: OpenEngine;

  /** Creates each token, and responds only to the first of a test. */
  const server = createServer((request, response) => {
    if (request.method === 'GET')
      response.end(JSON.stringify([...tokens].map(([AccessorID, Name]) => ({ AccessorID, Name }))));
    else if (request.method === 'DELETE') {
      tokens.delete(request.url?.split('/').at(-1) ?? '');
      response.writeHead(200, { 'x-nomad-index': '1' }).end();
    } else
      void json(request).then((body) => {
        tokens.set(`id-${String(++created)}`, (body as { readonly Name: unknown }).Name);
        return created === 1 ? response.end('{"AccessorID":"id-1","SecretID":"s"}') : response.destroy();
      });
  });

  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => void server.close());
  afterEach(() => engine.close());

  async function tokensLeft(nameMax: number): Promise<readonly string[]> {
    tokens.clear();
    created = 0;
    engine = await openEngine(new NomadEngine());
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    await engine.update('config/access', { address, token: 'own', max_token_name_length: nameMax });
    await engine.update('role/app', { policies: 'plain' });
    await engine.read('creds/app');
    await expect(engine.read('creds/app')).rejects.toMatchObject({ code: 'outside-failed' });
    await engine.clock.advance(20_000);
    await engine.idle();
    return [...tokens.keys()];
  }

  it('is found by its name and deleted', async () => {
    expect(await tokensLeft(0)).toEqual(['id-1']);
  });

  it('takes no other token along that has the same shortened name', async () => {
    expect(await tokensLeft(9)).toContain('id-1');
    expect(tokens.get('id-1')).toBe('vault-app');
  });
});
