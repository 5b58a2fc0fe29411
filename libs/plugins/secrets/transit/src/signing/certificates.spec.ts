import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'transit-'));
  openssl(
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-subj',
    '/CN=ca',
    '-keyout',
    at('ca.key'),
    '-out',
    at('ca'),
  );
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const at = (name: string): string => join(folder, name);
const openssl = (...args: readonly string[]): string =>
  execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

/** What an authority makes of a request: OpenSSL checks that its key has signed it. */
function certified(csr: unknown): string {
  writeFileSync(at('csr'), String(csr));
  openssl(
    'x509',
    '-req',
    '-in',
    at('csr'),
    '-CA',
    at('ca'),
    '-CAkey',
    at('ca.key'),
    '-set_serial',
    '7',
    '-out',
    at('leaf'),
  );
  return readFileSync(at('leaf'), 'utf8').trim();
}

describe('certificates of transit keys', () => {
  it.each(['rsa-2048', 'ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521', 'ed25519'])(
    'come from an authority and stay beside the key: %s',
    async (type) => {
      const engine = await openEngine(new TransitEngine(), { conflicts: true });
      await engine.update('keys/k', { type });
      const leaf = certified((await engine.update('keys/k/csr'))?.data?.csr);
      const chain = `${leaf}\n${readFileSync(at('ca'), 'utf8').trim()}`;
      const long = engine.update('keys/k/set-certificate', { certificate_chain: `${chain}\n`.repeat(25) });
      await expect(long).rejects.toThrow('20 certificates at most');
      const cut = engine.update('keys/k/set-certificate', { certificate_chain: chain.slice(0, -40) });
      await expect(cut).rejects.toThrow('certificate_chain: error when parsing block 2');
      await engine.update('keys/k/set-certificate', { certificate_chain: chain });
      expect((await engine.read('export/certificate-chain/k'))?.data?.keys).toEqual({ 1: chain });
      // The next version is another key.
      await engine.update('keys/k/rotate');
      await expect(engine.update('keys/k/set-certificate', { certificate_chain: chain })).rejects.toThrow(
        'does not match the selected key version',
      );
    },
  );

  it('takes subject and extensions over from another request', async () => {
    const engine = await openEngine(new TransitEngine(), { conflicts: true });
    await engine.update('keys/k', { type: 'ecdsa-p256' });
    const asked = ['-subj', '/O=Shop/CN=shop.example.com', '-addext', 'subjectAltName=DNS:shop.example.com'];
    const csr = openssl('req', '-new', '-newkey', 'rsa:2048', '-nodes', '-keyout', at('other.key'), ...asked);
    writeFileSync(at('own'), String((await engine.update('keys/k/csr', { csr }))?.data?.csr));
    const text = openssl('req', '-in', at('own'), '-noout', '-text', '-verify');
    expect(text).toMatch(/Subject: O ?= ?Shop, CN ?= ?shop\.example\.com/);
    expect(text).toContain('DNS:shop.example.com');
    expect(text).toContain('prime256v1');
  });
});
