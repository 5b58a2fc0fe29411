import { pemBlocks } from '@coffer/x509';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';

const EC = { key_type: 'ec' };

describe('pki/certs/import', () => {
  const engines: OpenEngine[] = [];
  afterEach(async () => {
    for (const engine of engines.splice(0)) await engine.close();
  });
  const open = async (): Promise<OpenEngine> => {
    const engine = await openEngine(new PkiEngine());
    engines.push(engine);
    return engine;
  };
  const ask = async (engine: OpenEngine, path: string, sent: Record<string, unknown>) =>
    ((await engine.update(path, sent))?.data ?? {}) as Record<string, string>;
  /** Only revoked certificates show it. */
  const issuerOf = async (engine: OpenEngine, serial = ''): Promise<string> => {
    await engine.update('revoke', { serial_number: serial });
    return String((await engine.read(`cert/${serial}`))?.data?.issuer_id);
  };
  const derOf = (pem = ''): string => Buffer.from(pemBlocks(pem, 'CERTIFICATE')[0] ?? []).toString('base64');

  it('finds the issuer that signed a certificate, whichever is the default', async () => {
    const [old, here] = [await open(), await open()];
    await old.update('roles/any', { allow_any_name: true, ttl: '1h', ...EC });
    for (const name of ['first', 'second']) {
      const root = await ask(old, 'root/generate/exported', { common_name: name, issuer_name: name, ...EC });
      await here.update('issuers/import/bundle', {
        pem_bundle: `${root.certificate ?? ''}\n${root.private_key ?? ''}`,
      });
    }
    for (const name of ['first', 'second']) {
      const leaf = await ask(old, `issuer/${name}/issue/any`, { common_name: 'a.example.com' });
      await here.update('certs/import', { certificate: derOf(leaf.certificate) });
      const issuer = (await here.read(`issuer/${await issuerOf(here, leaf.serial_number)}`))?.data;
      expect(String(issuer?.certificate).trim()).toBe(leaf.issuing_ca);
    }
  });

  it('takes the issuer that is named for a certificate that none here signed', async () => {
    const [old, here] = [await open(), await open()];
    await old.update('roles/any', { allow_any_name: true, ttl: '1h', ...EC });
    await ask(old, 'root/generate/internal', { common_name: 'old', ...EC });
    const leaf = await ask(old, 'issue/any', { common_name: 'a.example.com' });
    const sent = { certificate: derOf(leaf.certificate) };
    await expect(here.update('certs/import', sent)).rejects.toThrow('no default issuer currently configured');
    await here.update('root/generate/internal', { common_name: 'default', ...EC });
    const { issuer_id: id } = await ask(here, 'root/generate/internal', {
      common_name: 'new',
      issuer_name: 'new',
      ...EC,
    });
    await here.update('certs/import', { ...sent, issuer_ref: 'new' });
    expect(await issuerOf(here, leaf.serial_number)).toBe(id);
  });
});
