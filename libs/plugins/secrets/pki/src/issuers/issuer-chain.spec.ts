import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { certify, dearCertificate } from '@coffer/testing/certificates';
import type { Certified } from '@coffer/testing/certificates';
import { readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { findSigner } from './issuer-chain.ts';
import type { FoundIssuer } from './issuers.ts';
import { PkiEngine } from '../pki.engine.ts';

describe('chains of issuers', () => {
  let engine: OpenEngine;
  beforeEach(async () => {
    engine = await openEngine(new PkiEngine());
  });
  afterEach(() => engine.close());

  it.each(['certificate', 'pem_bundle'])('take nobody whose key is dear to compute with (%s)', async (field) => {
    for (const path of ['issuers/import/cert', 'issuers/import/bundle', 'intermediate/set-signed', 'config/ca'])
      await expect(engine.update(path, { [field]: dearCertificate() })).rejects.toThrow(
        `${field}: the public key is too expensive to verify`,
      );
    expect(await engine.list('issuers')).toEqual([]);
  });

  it('take 500 certificates at a time, each once', async () => {
    const { certPem } = await certify('CN=root', { authority: true });
    await expect(engine.update('issuers/import/cert', { pem_bundle: certPem.repeat(501) })).rejects.toThrow(
      'pem_bundle: expected at most 500 certificates',
    );
    await engine.update('issuers/import/cert', { pem_bundle: certPem.repeat(500) });
    expect(await engine.list('issuers')).toHaveLength(1);
  });

  it('go up to the root', async () => {
    const root = await certify('CN=root', { authority: true });
    const between = await certify('CN=between', { authority: true, issuer: root });
    await engine.update('issuers/import/cert', { pem_bundle: root.certPem + between.certPem });
    const chains = (await engine.list('issuers')).map(
      async (id) => ((await engine.read(`issuer/${id}`))?.data?.ca_chain as readonly string[]).length,
    );
    expect((await Promise.all(chains)).sort()).toEqual([1, 2]);
  });
});

describe('findSigner', () => {
  it('checks each signature once, and no more than a hundred of one name', async () => {
    const [root, stranger] = [await certify('CN=root', { authority: true }), await certify('CN=root')];
    const leaf = readCertificate((await certify('CN=leaf', { issuer: root })).der);
    let checks = 0;
    const counted: Certificate = {
      ...leaf,
      isSignedBy: (key) => {
        checks++;
        return leaf.isSignedBy(key);
      },
    };
    const issuer = (id: string, { der }: Certified) => ({ id, certificate: readCertificate(der) }) as FoundIssuer;
    const both = [issuer('stranger', stranger), issuer('root', root)];
    for (let read = 0; read < 3; read++) expect((await findSigner(counted, both))?.id).toBe('root');
    expect(checks).toBe(2);
    const crowd = Array.from({ length: 100 }, () => issuer('stranger', stranger));
    expect(await findSigner(counted, [...crowd, ...both])).toBeUndefined();
  });
});
