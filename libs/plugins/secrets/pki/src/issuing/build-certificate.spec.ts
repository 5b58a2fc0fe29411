import { X509Certificate } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import { findChains, readCertificate } from '@coffer/x509';
import { PkiEngine } from '../pki.engine.ts';

it("issues no certificate in a drill that chains to production's CA", async () => {
  let isDrill = false;
  const engine = await openEngine(new PkiEngine(), {
    system: { issuanceWarning: (text) => (isDrill ? `drill: ${text}` : undefined) },
  });
  const subject = { common_name: 'a.example', key_type: 'ec', ttl: '1h' };
  const certificateOf = async (path: string, more: object) => {
    const response = await engine.update(path, { ...subject, ...more });
    return readCertificate(new X509Certificate(String(response?.data?.certificate)).raw);
  };
  try {
    const root = await certificateOf('root/generate/internal', { common_name: 'Root', ttl: '9h' });
    await engine.update('roles/r', { allow_any_name: true, key_type: 'ec' });
    const csr = (await engine.update('intermediate/generate/internal', subject))?.data?.csr;
    const rules = { nowMs: engine.clock.nowMs(), usage: 'clientAuth' } as const;
    for (const path of ['issue/r', 'sign/r', 'sign-verbatim', 'root/sign-intermediate'])
      for (isDrill of [false, true]) {
        const chains = findChains(await certificateOf(path, { csr }), [], [root], rules);
        expect([path, chains.length]).toEqual([path, isDrill ? 0 : 1]);
      }
  } finally {
    await engine.close();
  }
});
