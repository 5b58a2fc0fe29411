import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freePort, openEngine, relay } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import type { Certified } from '@coffer/testing/certificates';
import { ServerProgram, ownFolder } from '@coffer/testing/databases';
import { CertMethod } from './cert.engine.ts';

const OCSP_SIGNING = '1.3.6.1.5.5.7.3.9';

const root = await certify('CN=root', { authority: true });
const [good, revoked, unknown] = await Promise.all(
  ['CN=good', 'CN=revoked', 'CN=unknown'].map((name) => certify(name, { issuer: root })),
);

/** What the authority knows, in the form of `openssl ca`. */
const INDEX = [
  `V\t350101000000Z\t\t${(good as Certified).serialNumber}\tunknown\t/CN=good`,
  `R\t350101000000Z\t250101000000Z\t${(revoked as Certified).serialNumber}\tunknown\t/CN=revoked`,
]
  .join('\n')
  .toUpperCase();

describe('OCSP', () => {
  let server: ServerProgram | undefined;

  afterEach(async () => {
    await server?.remove();
    server = undefined;
  });

  /** OpenSSL's own server. @returns its URL */
  async function answering(signer: Certified): Promise<string> {
    const port = await freePort();
    const url = `http://127.0.0.1:${String(port)}/`;
    const folder = ownFolder('ocsp', undefined);
    const files = {
      'ca.pem': root.certPem,
      'signer.pem': signer.certPem,
      'signer.key': signer.keyPem,
      index: `${INDEX}\n`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const at = (name: string): string => join(folder, name);
    const signs = ['-rsigner', at('signer.pem'), '-rkey', at('signer.key'), '-CA', at('ca.pem')];
    server = new ServerProgram({
      folder,
      command: ['openssl', 'ocsp', '-port', String(port), '-index', at('index'), ...signs, '-nmin', '5'],
      user: undefined,
      // A connection without a request would keep it waiting, and others with it.
      answers: () => Promise.resolve(readFileSync(at('server.log'), 'utf8').includes('waiting for OCSP client')),
    });
    await server.start();
    return url;
  }

  async function withEntry(urls: string, more: Readonly<Record<string, unknown>> = {}): Promise<OpenEngine> {
    const engine = await openEngine(new CertMethod(), { kind: 'auth' });
    await engine.clock.advance(Date.now() - engine.clock.nowMs());
    const ocsp = { ocsp_enabled: true, ocsp_servers_override: urls };
    await engine.update('certs/web', { certificate: root.certPem, ...ocsp, ...more });
    return engine;
  }

  /** Which of them get in. */
  async function admitted(engine: OpenEngine): Promise<readonly string[]> {
    const names: string[] = [];
    for (const client of [good, revoked, unknown]) {
      const clientCertificates = [Buffer.from((client as Certified).der).toString('base64')];
      const answer = await engine.update('login', {}, { clientCertificates }).catch(() => undefined);
      if (answer) names.push(answer.login?.alias?.name ?? '');
    }
    return names;
  }

  it('lets in whom the authority knows as good, and remembers that', async () => {
    const engine = await withEntry(await answering(root));
    expect(await admitted(engine)).toEqual(['good']);
    await server?.end();
    expect(await admitted(engine)).toEqual(['good']);
    await engine.clock.advance(11 * 60_000);
    expect(await admitted(engine)).toEqual([]);
  });

  it('remembers what one server said though another says nothing', async () => {
    const nowhere = `http://127.0.0.1:${String(await freePort())}/`;
    const engine = await withEntry(`${nowhere},${await answering(root)}`);
    expect(await admitted(engine)).toEqual(['good']);
    await server?.end();
    expect(await admitted(engine)).toEqual(['good']);
  });

  it('takes the word of those whom the authority lets sign, and of no others', async () => {
    const delegate = await certify('CN=ocsp', { issuer: root, usages: [OCSP_SIGNING] });
    expect(await admitted(await withEntry(await answering(delegate)))).toEqual(['good']);
    await server?.remove();
    const stranger = await certify('CN=stranger', { issuer: root });
    const url = await answering(stranger);
    expect(await admitted(await withEntry(url))).toEqual([]);
    expect(await admitted(await withEntry(url, { ocsp_ca_certificates: stranger.certPem }))).toEqual(['good']);
  });

  it('lets everybody but the revoked in where no server answers, if it is told to', async () => {
    const nowhere = `http://127.0.0.1:${String(await freePort())}/`;
    expect(await admitted(await withEntry(nowhere))).toEqual([]);
    expect(await admitted(await withEntry(nowhere, { ocsp_fail_open: true }))).toEqual(['good', 'revoked', 'unknown']);
    const url = await answering(root);
    expect(await admitted(await withEntry(`${nowhere},${url}`, { ocsp_fail_open: true }))).toEqual(['good', 'unknown']);
  });

  it('asks a server that hangs up again, as often as it is told to', async () => {
    const url = new URL(await answering(root));
    let hangsUp = 0;
    const front = createServer((client) => {
      if (hangsUp-- > 0) client.destroy();
      else relay(client, connect(Number(url.port), '127.0.0.1'));
    });
    await new Promise<void>((resolve) => front.listen(0, '127.0.0.1', resolve));
    const through = `http://127.0.0.1:${String((front.address() as AddressInfo).port)}/`;
    for (const [retries, names] of [
      [2, ['good']],
      [1, []],
    ] as const) {
      hangsUp = 2;
      const engine = await withEntry(through, { ocsp_max_retries: retries });
      expect((await admitted(engine)).slice(0, 1)).toEqual(names);
    }
    front.close();
  });

  it('takes no answer that is older than it is told', async () => {
    const engine = await withEntry(await answering(root), { ocsp_this_update_max_age: '1m' });
    expect(await admitted(engine)).toEqual(['good']);
    await engine.clock.advance(2 * 60_000);
    await server?.end();
    expect(await admitted(engine)).toEqual([]);
  });

  it('has all servers agree, if it is told to', async () => {
    const nowhere = `http://127.0.0.1:${String(await freePort())}/`;
    const urls = `${await answering(root)},${nowhere}`;
    expect(await admitted(await withEntry(urls))).toEqual(['good']);
    expect(await admitted(await withEntry(urls, { ocsp_query_all_servers: true }))).toEqual([]);
  });
});
