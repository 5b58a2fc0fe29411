import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TransitEngine } from '@coffer/engine-transit';
import { ManualClock, describeKeyService, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { openSeal } from '../options.fixture.ts';
import { SEAL_TYPES } from '../seal-types.ts';
import { TokenRenewal } from './token-renewal.ts';
import { transit } from './transit.seal.ts';

const TOKEN = 'canary-of-a-token';

describe('seal "transit"', () => {
  let engine: OpenEngine;
  let server: Server;
  let stanza: Readonly<Record<string, string>>;
  const signal = new AbortController().signal;

  /** The engine as a server offers it, at `keys/`, to one token. */
  async function answer(request: IncomingMessage): Promise<readonly [number, object]> {
    let body = '';
    for await (const piece of request.setEncoding('utf8')) body += String(piece);
    if (request.headers['x-vault-token'] !== TOKEN) return [403, { errors: ['permission denied'] }];
    const path = request.url?.replace('/v1/keys/', '') ?? '';
    try {
      return [200, { data: (await engine.update(path, JSON.parse(body) as Record<string, unknown>))?.data }];
    } catch (error) {
      return [400, { errors: [String(error)] }];
    }
  }

  beforeAll(async () => {
    engine = await openEngine(new TransitEngine());
    await engine.update('keys/unseal', { type: 'aes256-gcm96' });
    server = createServer((request, response) => {
      void answer(request).then(([status, data]) => {
        response.writeHead(status).end(JSON.stringify(data));
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/`;
    stanza = { address, token: TOKEN, key_name: 'unseal', mount_path: '/keys/', disable_renewal: 'true' };
  });
  afterAll(async () => {
    server.closeAllConnections();
    server.close();
    await engine.close();
  });

  describeKeyService('transit', () => ({
    open: () => openSeal(transit, stanza),
    openNewer: async () => {
      await engine.update('keys/unseal/rotate');
      return openSeal(transit, stanza);
    },
  }));

  it('says that its token may not use the key, and not which token', async () => {
    const service = await openSeal(transit, { ...stanza, token: 'canary-of-another' });
    const failure = await service.encrypt(Buffer.from('x'), signal).catch((error: unknown) => String(error));
    expect(failure).toContain('the key "unseal" at http://127.0.0.1');
    expect(failure).toContain('status 403');
    expect(failure).not.toContain('canary');
  });

  it('reads its token file again after a 403', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-seal-'));
    const file = join(folder, 'token');
    writeFileSync(file, 'revoked');
    const registered = SEAL_TYPES.find(({ type }) => type === 'transit') as typeof transit;
    const service = await openSeal(registered, { ...stanza, token: `file://${file}` });
    const encrypt = () => service.encrypt(Buffer.from('x'), signal);
    try {
      for (const token of ['revoked', '', 'also revoked']) {
        writeFileSync(file, token);
        await expect(encrypt()).rejects.toThrow('status 403');
      }
      writeFileSync(file, `${TOKEN}\n`);
      const wrapped = await Promise.all([encrypt(), encrypt(), encrypt()]);
      rmSync(file);
      for (const { ciphertext } of wrapped) expect(String(await service.decrypt(ciphertext, signal))).toBe('x');
    } finally {
      service.close();
      rmSync(folder, { recursive: true });
    }
  });

  it('says why the key server refuses, and to strangers nothing that names the key', async () => {
    const service = await openSeal(transit, stanza);
    const { ciphertext } = await service.encrypt(Buffer.from('x'), signal);
    await engine.update('keys/unseal/rotate');
    const { latest_version: newest } = (await engine.read('keys/unseal'))?.data as { latest_version: number };
    await engine.update('keys/unseal/config', { min_decryption_version: newest });
    const refusal = await service.decrypt(ciphertext, signal).catch((error: unknown) => error);
    expect(refusal).toMatchObject({
      message: expect.stringMatching(/the key "unseal" at .* status 400: .*too old/) as string,
      reason: expect.stringContaining('too old') as string,
    });
    const lost = await openSeal(transit, { ...stanza, key_name: 'none' });
    const unknown = await lost.decrypt(ciphertext, signal).catch((error: unknown) => error);
    expect(unknown).toMatchObject({ message: expect.stringContaining('status 400: ') as string });
    expect(String((unknown as { reason?: string }).reason)).not.toContain('none');
  });

  it('takes address and token from the environment where the stanza has none, and the key in any case', async () => {
    const { address = '', ...rest } = stanza;
    const env = { VAULT_ADDR: address, VAULT_TOKEN: TOKEN, VAULT_TRANSIT_SEAL_KEY_NAME: 'unseal' };
    const service = await openSeal(transit, { ...rest, token: '', key_name: 'none' }, env);
    expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toMatch(/^unseal:v\d+$/);
  });

  it.each([
    ['address', ''],
    ['address', 'vault:8200'],
    ['token', ''],
    ['key_name', ''],
    ['mount_path', ''],
    ['tls_ca_cert', '/nowhere/ca.pem'],
    ['tls_client_cert', import.meta.filename],
  ])('refuses a stanza whose %s is "%s"', (name, value) => {
    expect(() => openSeal(transit, { ...stanza, [name]: value })).toThrow(`${name} | ${name}: `);
  });
});

describe('the token of a seal', () => {
  it('is renewed when two thirds of its life are over, and a minute after a failure', async () => {
    const clock = new ManualClock();
    const times: number[] = [];
    const begin = clock.nowMs();
    const renewal = new TokenRenewal(() => {
      times.push((clock.nowMs() - begin) / 1000);
      if (times.length === 2) return Promise.reject(new Error('away'));
      return Promise.resolve({ auth: { lease_duration: 300, renewable: true } });
    }, clock);
    for (let passed = 0; passed < 500; passed += 10) await clock.advance(10_000);
    renewal.stop();
    expect(times).toEqual([0, 200, 260, 460]);
    await clock.advance(1_000_000);
    expect(times).toHaveLength(4);
  });

  it('is left alone where it lives for ever', async () => {
    const clock = new ManualClock();
    let asked = 0;
    new TokenRenewal(() => {
      asked++;
      return Promise.resolve({ auth: { lease_duration: 0, renewable: false } });
    }, clock);
    for (let turns = 0; turns < 5; turns++) await clock.advance(1_000_000);
    expect(asked).toBe(1);
  });
});
