import { execFileSync } from 'node:child_process';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';

const [KEY_ID, ISSUER_ID] = ['1', '2'].map((digit) => `0000000${digit}-0000-4000-8000-000000000000`);

interface Root {
  readonly certificate: string;
  readonly private_key: string;
}

describe('pki/import/key and pki/import/issuer', () => {
  let engine: OpenEngine;
  let root: Root;
  let other: Root;
  beforeAll(async () => {
    const source = await openEngine(new PkiEngine());
    const generate = async (name: string): Promise<Root> => {
      const response = await source.update('root/generate/exported', { common_name: name, key_type: 'ec' });
      const { certificate, private_key } = response?.data as unknown as Root;
      return { certificate: certificate.replace(/-----[^-]+-----|\s/g, ''), private_key };
    };
    [root, other] = [await generate('root'), await generate('other')];
    await source.close();
  });
  beforeEach(async () => {
    engine = await openEngine(new PkiEngine());
    await engine.update('import/key', { key_id: KEY_ID, private_key: root.private_key });
  });
  afterEach(() => engine.close());

  const importIssuer = async (fields: object) =>
    (await engine.update('import/issuer', { issuer_id: ISSUER_ID, certificate: root.certificate, ...fields }))?.data;
  const crlNumber = async (): Promise<number> => {
    const input = String((await engine.read(`issuer/${ISSUER_ID}/crl`))?.data?.crl);
    const line = execFileSync('openssl', ['crl', '-noout', '-crlnumber'], { input, encoding: 'utf8' });
    return Number(line.split('=')[1]);
  };

  it('keeps both IDs, and chooses no default', async () => {
    await importIssuer({});
    expect((await engine.read(`issuer/${ISSUER_ID}`))?.data).toMatchObject({ key_id: KEY_ID });
    expect((await engine.read('config/issuers'))?.data).toMatchObject({ default: '' });
  });

  it('only ever raises the CRL number', async () => {
    await importIssuer({ crl_number: 500 });
    expect(await crlNumber()).toBe(501);
    await importIssuer({ crl_number: 3 });
    expect(await crlNumber()).toBe(503);
    await importIssuer({ crl_number: 900 });
    expect(await crlNumber()).toBe(901);
  });

  it('returns the IDs of a key and a certificate that the mount already has', async () => {
    await importIssuer({});
    expect(await importIssuer({ issuer_id: KEY_ID })).toEqual({ issuer_id: ISSUER_ID });
    const key = await engine.update('import/key', { key_id: ISSUER_ID, private_key: root.private_key });
    expect(key?.data).toEqual({ key_id: KEY_ID });
  });

  it('rejects an ID that is taken or malformed', async () => {
    await importIssuer({});
    await expect(importIssuer({ certificate: other.certificate })).rejects.toThrow('is the ID of another issuer');
    await expect(importIssuer({ issuer_id: 'default' })).rejects.toThrow('issuer_id: expected a UUID');
    const key = { key_id: KEY_ID, private_key: other.private_key };
    await expect(engine.update('import/key', key)).rejects.toThrow('is the ID of another key');
  });
});
