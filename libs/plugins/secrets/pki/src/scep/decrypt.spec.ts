import { execFileSync } from 'node:child_process';
import { scepSigner } from '@coffer/testing/certificates';
import { hasImplicitRejection } from './decrypt.work.ts';

const secret = scepSigner().key.export({ format: 'der', type: 'pkcs8' }).toString('base64');

it('finds implicit rejection in this runtime', () => {
  expect(hasImplicitRejection(secret)).toBe(true);
});

it('notices a runtime that reports bad padding', () => {
  const script = `
    const crypto = require('node:crypto');
    const { privateDecrypt, constants } = crypto;
    crypto.privateDecrypt = ({ key }, bytes) => {
      const padded = privateDecrypt({ key, padding: constants.RSA_NO_PADDING }, bytes);
      if (padded.readUInt16BE() !== 2) throw new Error('bad padding');
      return padded;
    };
    require('node:module').syncBuiltinESMExports();
    import(process.argv[1]).then((work) => console.log(String(work.hasImplicitRejection(process.argv[2]))));`;
  const module = new URL('../../dist/scep/decrypt.work.js', import.meta.url).href;
  expect(String(execFileSync(process.execPath, ['-e', script, module, secret]))).toBe('false\n');
});
