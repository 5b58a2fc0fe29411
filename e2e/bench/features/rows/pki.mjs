/** The PKI engine: issuing, revocation, CRLs and OCSP. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { createMany } from '../data.mjs';
import { ANONYMOUS } from '../server.mjs';
import { mountAuthority } from './fixtures.mjs';

/** Coffer signs a CRL of 2,000 entries or more in the background, so the rows stay below that. */
const REVOKED = 1950;

const openssl = (args) => execFileSync('openssl', args, { stdio: 'pipe' });
const serialOf = ({ serial_number }) => Buffer.from(serial_number.replaceAll(':', ''), 'hex');

/** Only searches the DER for the name, since parsing would take the client longer than signing takes the server. */
async function requestCertificate(server, path, host, fields) {
  const name = `${host}.example.com`;
  const issued = await server.write(path, { common_name: name, ...fields });
  const base64 = issued.certificate.split('-----')[2];
  assert.ok(Buffer.from(base64, 'base64').includes(name));
  return issued;
}

const issuingAuthority = (server) => mountAuthority(server, 'pki');

async function issuing(server, data, path, fields) {
  const root = new X509Certificate(await server.once(issuingAuthority));
  const run = (count) => requestCertificate(server, path, data.word(count), fields);
  const after = async () => assert.ok(new X509Certificate((await run(0)).certificate).verify(root.publicKey));
  return { run, after };
}

async function issueAndRevoke(server, host) {
  const issued = await requestCertificate(server, 'pki-revoked/issue/ec', host);
  await server.write('pki-revoked/revoke', { serial_number: issued.serial_number });
  return issued;
}

/** Afterwards, each revocation rebuilds the CRL, as it does by default. */
async function authorityWithLongCrl(server, data) {
  const root = await mountAuthority(server, 'pki-revoked');
  await server.write('pki-revoked/config/crl', { auto_rebuild: true });
  const [revoked] = await createMany(data.size(REVOKED), (index) => issueAndRevoke(server, data.word(index)));
  await server.write('pki-revoked/config/crl', { auto_rebuild: false });
  await server.read('pki-revoked/crl/rotate');
  return { root, revoked };
}

async function assertOnCrl(server, issued) {
  const crl = await server.bytes('GET', 'pki-revoked/crl', undefined, ANONYMOUS);
  assert.ok(crl.includes(serialOf(issued)));
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  { name: 'pki-issue-ec', covers: 'secrets/pki', prepare: (server, data) => issuing(server, data, 'pki/issue/ec') },
  { name: 'pki-issue-rsa', clients: 4, longer: 3, prepare: (server, data) => issuing(server, data, 'pki/issue/rsa') },
  {
    name: 'pki-sign',
    async prepare(server, data) {
      await server.once(issuingAuthority);
      await server.write('pki/roles/csr', {
        key_type: 'ec',
        allow_any_name: true,
        use_csr_common_name: false,
        ttl: '24h',
      });
      const key = [
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-keyout',
        server.pathOf('csr.key'),
      ];
      const csr = openssl(['req', '-new', '-subj', '/CN=example.com', ...key]).toString();
      return issuing(server, data, 'pki/sign/csr', { csr });
    },
  },
  {
    name: 'pki-crl-2000',
    async prepare(server) {
      const { revoked } = await server.once(authorityWithLongCrl);
      return () => assertOnCrl(server, revoked);
    },
  },
  {
    name: 'pki-ocsp',
    async prepare(server) {
      const { root, revoked } = await server.once(authorityWithLongCrl);
      const rootFile = server.writeFile('ocsp-root.pem', root);
      const leafFile = server.writeFile('ocsp-leaf.pem', revoked.certificate);
      const ocsp = (...args) => openssl(['ocsp', '-no_nonce', '-issuer', rootFile, '-cert', leafFile, ...args]);
      const request = ocsp('-reqout', '-');
      const settings = { ...ANONYMOUS, headers: { 'Content-Type': 'application/ocsp-request' } };
      const query = () => server.bytes('POST', 'pki-revoked/ocsp', request, settings);
      const serial = serialOf(revoked);
      return {
        run: async () => assert.ok((await query()).includes(serial)),
        async after() {
          const responseFile = server.writeFile('ocsp-response.der', await query());
          assert.match(ocsp('-CAfile', rootFile, '-respin', responseFile).toString(), /: revoked/);
        },
      };
    },
  },
  {
    name: 'pki-revoke-among-2000',
    runs: 9,
    async prepare(server) {
      await server.once(authorityWithLongCrl);
      return async (count) => assertOnCrl(server, await issueAndRevoke(server, `late-${count}`));
    },
  },
];
