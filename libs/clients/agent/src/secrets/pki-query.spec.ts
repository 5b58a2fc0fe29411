import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import type { GoStruct } from '@coffer/go-template';
import { certify } from '@coffer/testing/certificates';
import { TestServer } from '../test-server.fixture.ts';
import { partsUsedBy } from './certificate-bundle.ts';
import { PkiQuery } from './pki-query.ts';

describe('the certificate of a template', () => {
  const server = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'pki-query-'));
  const destination = join(folder, 'web.pem');
  beforeAll(() => server.open());
  afterAll(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });

  const REQUEST = { common_name: 'a.test', alt_names: 'B.test', ip_sans: '::1' };
  const pem: Record<string, string> = {};
  beforeAll(async () => {
    const names = [
      { type: 'dns', value: 'a.test' } as const,
      { type: 'dns', value: 'b.test' } as const,
      { type: 'ip', value: '::1' } as const,
    ];
    const root = await certify('CN=root', { authority: true });
    const ca = await certify('CN=ca', { authority: true, issuer: root });
    const all = {
      root,
      ca,
      old: await certify('CN=a.test', { issuer: ca, names }),
      fresh: await certify('CN=a.test', { issuer: ca, names }),
      expired: await certify('CN=a.test', { issuer: ca, names, notAfterMs: Date.now() - 1000 }),
      other: await certify('CN=other.test', { issuer: ca }),
      selfSigned: await certify('CN=a.test', { names }),
      foreign: await certify('CN=a.test', { issuer: await certify('CN=ca', { authority: true }), names }),
    };
    for (const [name, { certPem, keyPem }] of Object.entries(all))
      Object.assign(pem, { [name]: certPem, [`${name}Key`]: `${keyPem}\n` });
    pem.damaged = all.old.certPem.replace(/\n[^\n]+\n/, '\nAAAA\n');
    server.answer = ({ request }) => {
      const ca_chain = [pem.ca, pem.root];
      if (request.startsWith('PUT'))
        return { body: { data: { certificate: pem.fresh, private_key: pem.freshKey, ca_chain } } };
      if (request.includes('/plugin/')) return { status: 403, body: { errors: [] } };
      return { body: { data: request.includes('/issuers') ? { keys: ['id'] } : { certificate: pem.ca, ca_chain } } };
    };
  });

  const write = (blocks: string, file = destination): void =>
    writeFileSync(
      file,
      blocks
        .split(' ')
        .map((name) => pem[name])
        .join(''),
    );
  const queryOf = (template: string, change = {}, file = destination, path = 'pki/issue/web'): PkiQuery =>
    new PkiQuery(
      path,
      { ...REQUEST, ...change },
      { destination: file, parts: partsUsedBy(template), renewalThreshold: 0.9 },
      server.world(),
    );
  const fieldsOf = async (query: PkiQuery): Promise<object> =>
    Object.fromEntries(((await query.ask(new ApiClient(server.world().settings))).value as GoStruct).fields);

  it.each([
    ['old oldKey', '.Cert .Key', {}, 'old'],
    ['old oldKey ca', '.Cert .Key .CA', { ttl: '2h' }, 'old'],
    ['old oldKey ca root', '.Cert .Key .CAChain', {}, 'old'],
    ['old oldKey other otherKey', '.Cert .Key', {}, 'old'],
    ['old', '.Cert .Key', {}, 'fresh'],
    ['old otherKey', '.Cert .Key', {}, 'fresh'],
    ['old oldKey', '.Cert .Key .CA', {}, 'fresh'],
    ['old oldKey root', '.Cert .Key .CA', {}, 'fresh'],
    ['old oldKey ca', '.Cert .Key .CAChain', {}, 'fresh'],
    ['damaged oldKey', '.Cert .Key', {}, 'fresh'],
    ['expired expiredKey', '.Cert .Key', {}, 'fresh'],
    ['foreign foreignKey', '.Cert .Key', {}, 'fresh'],
    ['old oldKey', '.Cert .Key', { common_name: 'b.test' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { alt_names: 'b.test,c.test' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { alt_names: '' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { ip_sans: '::2' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { uri_sans: 'spiffe://a/b' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { user_ids: 'ann' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { exclude_cn_from_sans: 'true' }, 'fresh'],
    ['old oldKey', '.Cert .Key', { ttl: '5m' }, 'fresh'],
  ])('with "%s" in the file, for "%s" and %j, is the %s one', async (blocks, template, change, expected) => {
    write(blocks);
    expect(await fieldsOf(queryOf(template, change))).toMatchObject({
      Cert: pem[expected],
      Key: pem[`${expected}Key`],
    });
  });

  it.each([
    ['old', 'old'],
    ['selfSigned', 'fresh'],
  ])('from an engine that lists no issuers, with the %s one in the file, is the %s one', async (name, expected) => {
    write(`${name} ${name}Key`);
    expect(await fieldsOf(queryOf('.Cert', {}, destination, 'plugin/issue/web'))).toMatchObject({
      Cert: pem[expected],
    });
  });

  it.each(['old', 'fresh'])('has the key of its CSR: %s', async (name) => {
    write(`${name}Key`);
    const csr = execFileSync('openssl', ['req', '-new', '-key', destination, '-subj', '/CN=a.test']).toString();
    write('old');
    expect(await fieldsOf(queryOf('.Cert', { csr }))).toMatchObject({ Cert: pem[name] });
  });

  it('is shared by templates, and replaced once if a later one needs a part that no file has', async () => {
    const keyFile = join(folder, 'web.key');
    write('old');
    write('oldKey', keyFile);
    server.seen.length = 0;
    const [query, forKey] = [queryOf('.Cert'), queryOf('.Key', {}, keyFile)];
    expect([forKey.key, query.merge(forKey)]).toEqual([query.key, true]);
    expect(await fieldsOf(query)).toMatchObject({ Cert: pem.old, Key: pem.oldKey });
    expect(query.merge(queryOf('.CA', {}, join(folder, 'ca.pem')))).toBe(false);
    // The second time is after a new login.
    for (let turn = 0; turn < 2; turn++) expect(await fieldsOf(query)).toMatchObject({ Cert: pem.fresh, CA: pem.ca });
    expect(server.seen.filter(({ request }) => request.startsWith('PUT'))).toHaveLength(1);
  });
});
