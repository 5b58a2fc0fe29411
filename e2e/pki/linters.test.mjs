/** What the pki engine signs, judged by pkilint and zlint: certificates of each kind, lists, and answers of OCSP. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { pkilint, zlint } from './linters.mjs';

const folder = mkdtempSync(join(tmpdir(), 'coffer-pkilint-'));
const judged = join(folder, 'judged');
let server;

const ask = async (method, path, body) => {
  const { status, body: answer } = await call(server.url, method, path, { token: 'root', body });
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(answer)}`);
  return answer?.data ?? answer;
};
const keep = (name, content) => writeFileSync(join(judged, name), content);

/** All that a role can put into a certificate. */
const EVERYTHING = {
  allow_any_name: true,
  allowed_uri_sans: '*',
  allowed_other_sans: '*',
  allowed_serial_numbers: '*',
  allowed_user_ids: '*',
  organization: 'Exämple',
  ou: 'IT',
  country: 'DE',
  province: 'Bavaria',
  locality: 'Munich',
  street_address: 'Street 1',
  postal_code: '80331',
  policy_identifiers: '2.23.140.1.2.1',
  basic_constraints_valid_for_non_ca: true,
};
const NAMES = {
  common_name: 'www.example.com',
  alt_names: 'example.com,ops@example.com',
  ip_sans: '10.0.0.1,2001:db8::1',
  uri_sans: 'https://example.com/x',
  other_sans: '1.3.6.1.4.1.311.20.2.3;UTF8:user@example.com',
  serial_number: '7',
  user_ids: 'u1',
};
/** The usual ones of a role, as in Vault, say more than keys of any one kind can do. */
const USAGES = {
  rsa: 'DigitalSignature,KeyEncipherment',
  ec: 'DigitalSignature,KeyAgreement',
  ed25519: 'DigitalSignature',
  'ml-dsa': 'DigitalSignature',
};

before(async () => {
  mkdirSync(judged);
  server = await startDevServer();
  await signAll('rsa', { use_pss: true });
  await signAll('ec', { key_bits: 384 });
  await signAll('ed25519', {});
  await signAll('ml-dsa', { parameter_set: '65' });
});
after(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** An authority with a key of this type (its name is none of a host: that would stand beside it as one, as in Vault), and one of each thing that it signs. */
async function signAll(type, options) {
  const mount = `pki-${type}`;
  await ask('POST', `sys/mounts/${mount}`, { type: 'pki', config: { max_lease_ttl: '87600h' } });
  const at = (name) => `http://pki.example.com/${name}`;
  const urls = { issuing_certificates: at('ca'), crl_distribution_points: at('crl'), ocsp_servers: at('ocsp') };
  await ask('POST', `${mount}/config/urls`, urls);
  const top = { common_name: 'Our root', organization: 'Example', country: 'DE', key_type: type, ttl: '43800h' };
  const root = await ask('POST', `${mount}/root/generate/internal`, { ...top, ...options });
  keep(`cert-${type}-root.pem`, root.certificate);
  const { csr } = await ask('POST', `${mount}/intermediate/generate/existing`, {
    common_name: 'Our intermediate',
    key_ref: 'default',
  });
  const limits = { max_path_length: 0, permitted_dns_domains: 'example.com', ttl: '8760h' };
  const between = await ask('POST', `${mount}/root/sign-intermediate`, {
    csr,
    common_name: 'Our intermediate',
    ...limits,
    ...options,
  });
  keep(`cert-${type}-between.pem`, between.certificate);
  const role = { key_type: type, key_usage: USAGES[type], ttl: '720h', ...options };
  await ask('POST', `${mount}/roles/everything`, { ...role, ...EVERYTHING });
  await ask('POST', `${mount}/roles/plain`, { ...role, allow_any_name: true, require_cn: false });
  const full = await ask('POST', `${mount}/issue/everything`, NAMES);
  keep(`cert-${type}-everything.pem`, full.certificate);
  const nameless = await ask('POST', `${mount}/issue/plain`, { alt_names: 'www.example.com' });
  keep(`cert-${type}-nameless.pem`, nameless.certificate);
  await ask('POST', `${mount}/revoke`, { serial_number: full.serial_number });
  keep(`crl-${type}-whole.pem`, await ask('GET', `${mount}/crl/pem`));
  await ask('POST', `${mount}/config/crl`, { enable_delta: true, auto_rebuild: true });
  await ask('POST', `${mount}/revoke`, { serial_number: nameless.serial_number });
  await ask('GET', `${mount}/crl/rotate-delta`);
  keep(`crl-${type}-delta.pem`, await ask('GET', `${mount}/crl/delta/pem`));
  const [issuer, leaf, question] = ['issuer', 'leaf', 'question'].map((name) => join(folder, name));
  writeFileSync(issuer, root.certificate);
  writeFileSync(leaf, full.certificate);
  execFileSync('openssl', ['ocsp', '-issuer', issuer, '-cert', leaf, '-no_nonce', '-reqout', question]);
  const answer = execFileSync('curl', ['-sf', '--data-binary', `@${question}`, `${server.url}/v1/${mount}/ocsp`]);
  keep(`ocsp-${type}.der`, answer);
}

it('leaves pkilint nothing to find', () => {
  assert.equal(readdirSync(judged).length, 28);
  assert.deepEqual(pkilint(judged), []);
});

const hasGo = spawnSync('go', ['version']).status === 0;

it('leaves zlint nothing to find', { skip: hasGo ? false : 'zlint is built by "go", which is not installed' }, () => {
  assert.deepEqual(zlint(judged), []);
});
