import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import { GoStruct } from '@coffer/go-template';
import { certify } from '@coffer/testing/certificates';
import { TestServer } from '../test-server.fixture.ts';
import { pkiQuery } from './pki-query.ts';

describe('the certificate of a template', () => {
  const server = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'pki-query-'));
  const destination = join(folder, 'web.pem');
  beforeAll(() => server.open());
  afterAll(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });
  beforeEach(() => {
    server.seen.length = 0;
  });

  async function certificateAfter(before: string, issued: string, data = {}): Promise<unknown> {
    writeFileSync(destination, before);
    server.answer = () => ({ body: { data: { certificate: issued } } });
    const world = server.world();
    const query = pkiQuery('pki/issue/web', data, destination, 0.9, world);
    const { value } = await query.ask(new ApiClient(world.settings));
    return value instanceof GoStruct ? value.fields.get('Cert') : undefined;
  }

  it('is that of its file, as long as it is good', async () => {
    const [old, other] = [await certify('CN=old'), await certify('CN=other')];
    expect(await certificateAfter(old.certPem + old.keyPem, other.certPem)).toBe(old.certPem);
    expect(await certificateAfter(old.certPem, other.certPem, { csr: 'a' })).toBe(old.certPem);
    expect(server.seen).toEqual([]);
  });

  it('always has its key, though the template writes that to another file', async () => {
    const [old, other] = [await certify('CN=old'), await certify('CN=other')];
    writeFileSync(destination, old.certPem);
    server.answer = () => ({ body: { data: { certificate: other.certPem, private_key: other.keyPem } } });
    const world = server.world();
    const query = pkiQuery('pki/issue/web', { common_name: 'web' }, destination, 0.9, world);
    // At the start, and after the next login.
    for (let turn = 0; turn < 2; turn++) {
      const { value } = await query.ask(new ApiClient(world.settings));
      expect((value as GoStruct).fields.get('Key')).toContain(other.keyPem);
      writeFileSync(destination, other.certPem);
    }
    expect(server.seen).toHaveLength(1);
  });

  it('is another one where the file is damaged', async () => {
    const { certPem } = await certify('CN=web');
    const damaged = certPem.replace(/\n[^\n]+\n/, '\nAAAA\n');
    expect(await certificateAfter(damaged, certPem)).toBe(certPem);
    expect(server.seen).toHaveLength(1);
  });
});
