/** Access by SCEP: a device that has cached the RA certificate enrolls until its challenge is deleted. */
import { X509Certificate } from 'node:crypto';
import { scepCsr, scepEnvelope, scepMessage, scepSigner } from '../../../libs/testing/dist/certificates/index.js';
import { ensure } from '../violation.mjs';

/** Its RSA key is generated when it is first needed. */
let device;

/** The end of the attribute pkiStatus, up to its value. The client decodes responses as text, which keeps ASCII. */
const STATUS = Buffer.from('4501090331031301', 'hex').toString();

async function fetchRa(tenant, name) {
  await tenant.must('GET', `${name}/scep?operation=GetCACert`, undefined, { token: '' });
  const { keys } = await tenant.read(`${name}/certs?list=true`);
  const stored = await Promise.all(keys.map((serial) => tenant.read(`${name}/cert/${serial}`)));
  return stored.find(({ certificate }) => !new X509Certificate(certificate).ca).certificate;
}

/** @type {import('./ways-of-access.mjs').Access} */
export const scepChallenge = {
  async grant(tenant, name) {
    await tenant.once('POST', `sys/auth/${name}`, { type: 'scep' });
    const { accessor } = await tenant.read(`sys/auth/${name}`);
    const config = { default_lease_ttl: '24h', delegated_auth_accessors: [accessor] };
    await tenant.once('POST', `sys/mounts/${name}`, { type: 'pki', config });
    await tenant.write(`${name}/root/generate/internal`, { common_name: 'CA', key_type: 'ec', ttl: '700h' });
    await tenant.write(`sys/policies/acl/${name}`, { policy: `path "${name}/scep" { capabilities = ["read"] }` });
    await tenant.write(`auth/${name}/role/${name}`, {
      auth_type: 'static-challenge',
      challenge: name,
      token_policies: name,
    });
    await tenant.write(`${name}/config/scep`, {
      enabled: true,
      default_path_policy: 'sign-verbatim',
      authenticators: { scep: { accessor } },
    });
    return { ra: await fetchRa(tenant, name) };
  },
  withdraw: (tenant, _handle, name) => tenant.once('DELETE', `auth/${name}/role/${name}`),
  async works(tenant, { ra }, name) {
    device ??= scepSigner();
    const message = scepMessage(device, scepEnvelope(new X509Certificate(ra).raw, scepCsr(device, name, name)));
    const query = new URLSearchParams({ operation: 'PKIOperation', message: message.toString('base64') });
    const body = await tenant.must('GET', `${name}/scep?${query}`, undefined, { token: '' });
    const status = body.split(STATUS)[1]?.[0];
    ensure(status === '0' || status === '2', 'available', 'request', `${name}/scep returned no CertRep`);
    return status === '0';
  },
};
