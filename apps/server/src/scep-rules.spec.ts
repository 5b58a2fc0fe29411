/* The rules of SCEP enrollment. `access/scep.spec.ts` has the slow cases: damaged envelopes, delays and expiry. */
import { X509Certificate } from 'node:crypto';
import { scepCsr, scepEnvelope, scepIssued, scepLeaf, scepMessage, scepSigner } from '@coffer/testing/certificates';
import type { ScepSigner } from '@coffer/testing/certificates';
import { startDevServer } from './dev-server.fixture.ts';

const server = await startDevServer();
afterAll(() => server.close());

async function admin(path: string, body?: object): Promise<Record<string, string>> {
  const sent = { headers: { 'x-vault-token': 'root' }, ...(body && { method: 'POST', body: JSON.stringify(body) }) };
  const response = await fetch(`${server.url}/v1/${path}`, sent);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
  return (JSON.parse(text || '{}') as { data: Record<string, string> }).data;
}

const [device, other] = [scepSigner(), scepSigner()];
const csr = (challenge?: string, name = 'a.example.com'): Buffer => scepCsr(device, name, challenge);
const message = (signer: ScepSigner, request: Buffer): Buffer => scepMessage(signer, scepEnvelope(ra, request));
const flip = (bytes: Buffer, at: number): Buffer => Buffer.from(bytes.with(at, (bytes.at(at) ?? 0) ^ 0x40));
const revoke = (der: Buffer) => admin('pki/revoke', { certificate: new X509Certificate(der).toString() });
let ra: Buffer;

/** @returns the certificate, `failure` for a signed rejection, or else the status */
async function send(body: Buffer, signer = device, headers = {}): Promise<Buffer | 'failure' | number> {
  const response = await fetch(`${server.url}/v1/pki/scep?operation=PKIOperation`, { method: 'POST', body, headers });
  const bytes = Buffer.from(await response.arrayBuffer());
  return response.ok ? (scepIssued(signer, bytes) ?? 'failure') : response.status;
}

async function enrolled(body = message(device, csr('right')), signer = device): Promise<ScepSigner> {
  const certificate = await send(body, signer);
  if (!Buffer.isBuffer(certificate)) throw new Error(`no certificate: ${String(certificate)}`);
  return { ...signer, certificate };
}

beforeAll(async () => {
  for (const type of ['scep', 'cert']) await admin(`sys/auth/${type}`, { type });
  const [scep, cert] = [(await admin('sys/auth/scep')).accessor, (await admin('sys/auth/cert')).accessor];
  await admin('sys/mounts/pki', { type: 'pki', config: { delegated_auth_accessors: [scep, cert] } });
  const { certificate } = await admin('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
  await admin('pki/roles/web', { allowed_domains: 'example.com', allow_subdomains: true, ttl: '1h' });
  await admin('sys/policies/acl/scep', { policy: 'path "pki/scep" { capabilities = ["update"] }' });
  const role = { auth_type: 'static-challenge', token_policies: 'scep' };
  await admin('auth/scep/role/devices', { ...role, challenge: 'right' });
  await admin('auth/scep/role/remote', { ...role, challenge: 'remote', token_bound_cidrs: '192.0.2.0/24' });
  await admin('auth/cert/certs/devices', { certificate, token_type: 'batch', token_policies: 'scep' });
  const authenticators = { scep: { accessor: scep }, cert: { accessor: cert } };
  await admin('pki/config/scep', { enabled: true, default_path_policy: 'role:web', authenticators });
  ra = scepLeaf(Buffer.from(await (await fetch(`${server.url}/v1/pki/scep?operation=GetCACert`)).arrayBuffer()));
});

it.each<[string, () => Buffer, 'failure' | 400]>([
  ['a wrong challenge', () => message(device, csr('wrong')), 'failure'],
  ['no challenge', () => message(device, csr()), 'failure'],
  ['the challenge of another network', () => message(device, csr('remote')), 'failure'],
  ['a name outside the role', () => message(device, csr('right', 'example.org')), 'failure'],
  ['a self-signed renewal', () => scepMessage(device, scepEnvelope(ra, csr('right')), '17'), 'failure'],
  ['a bad signature', () => flip(message(device, csr('right')), -1), 400],
  ['content that is not the signed one', () => flip(message(device, csr('right')), 900), 400],
  ['a weak key', () => message(scepSigner(1024), csr('right')), 400],
  ['another type of message', () => scepMessage(device, scepEnvelope(ra, csr('right')), '21'), 400],
])('issues nothing for %s', async (_, build, expected) => {
  expect(await send(build())).toBe(expected);
});

it('gives an envelope one certificate, for its first signer, until that is revoked', async () => {
  const envelope = scepEnvelope(ra, csr('right'));
  const { certificate } = await enrolled(scepMessage(device, envelope));
  expect(await send(scepMessage(device, envelope))).toEqual(certificate);
  expect(await send(scepMessage(other, envelope), other)).toBe('failure');
  await revoke(certificate);
  expect(await send(scepMessage(device, envelope))).toBe('failure');
});

it('decrypts only the first version of an envelope', async () => {
  const envelope = scepEnvelope(ra, csr('right'));
  expect(await send(scepMessage(other, flip(envelope, -40)), other)).toBe('failure');
  expect(await send(scepMessage(device, envelope))).toBe('failure');
});

it('renews a valid certificate without a challenge, for the same name only', async () => {
  const current = await enrolled();
  const renewed = await enrolled(message(current, csr()), current);
  expect(new X509Certificate(renewed.certificate).subject).toBe('CN=a.example.com');
  expect(await send(message(current, csr('right', 'b.example.com')))).toBe('failure');
  await revoke(current.certificate);
  expect(await send(message(current, csr()))).toBe('failure');
});

it('takes no token in place of the challenge, gives none for it, and does not return it', async () => {
  expect(await send(message(device, csr()), device, { 'x-vault-token': 'root' })).toBe(400);
  await expect(admin('auth/scep/login', { challenge: 'right' })).rejects.toThrow('PKI mount delegates');
  await expect(admin('auth/scep/role/devices', { challenge: '' })).rejects.toThrow('non-empty');
  expect(JSON.stringify(await admin('auth/scep/role/devices'))).not.toContain('right');
});

it.each([
  ['allowed_encryption_algorithms', 'aes256-cbc', 'aes128-cbc', 400],
  ['allowed_digest_algorithms', 'sha-512', 'sha-256', 400],
  ['enabled', false, true, 403],
])('follows the setting %s', async (name, value, former, status) => {
  await admin('pki/config/scep', { [name]: value });
  const outcome = await send(message(device, csr('right')));
  await admin('pki/config/scep', { [name]: former });
  expect(outcome).toBe(status);
});

it('decrypts nothing with a revoked RA', async () => {
  await revoke(ra);
  expect(await send(message(device, csr('right')))).toBe(400);
});
