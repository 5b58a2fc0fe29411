/** Certificates by ACME and SCEP. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { Agent } from 'node:https';
import { runKnot } from '../../../../libs/testing/dist/databases/index.js';
import { TestNameServer } from '../../../../libs/testing/dist/name-server.js';
import { ANONYMOUS, promptly } from '../server.mjs';
import { service } from '../services.mjs';
import { NOT_IN_VAULT, mountAuthority, writePolicy } from './fixtures.mjs';

const ZONE = 'example.test';

/** Takes the dynamic updates of the `acme` engine. */
async function startKnot(cleanups) {
  const knot = await runKnot({ [ZONE]: [] });
  cleanups.defer(() => knot.program.remove());
  return knot;
}

/** @returns the ACME library, and a name server for its DNS-01 challenges */
async function startAcmeClient(cleanups) {
  const { default: acme } = await import('acme-client');
  const nameServer = await TestNameServer.open();
  cleanups.defer(() => nameServer.close());
  // The library has one pool of connections, which must trust all servers.
  const trusted = [];
  const trust = (ca) => {
    trusted.push(ca);
    acme.axios.defaults.httpsAgent = new Agent({ keepAlive: true, ca: [...trusted] });
  };
  return { acme, nameServer, trust };
}

/** @returns {Promise<{directoryUrl: string, network: object}>} `network` is how a mount reaches the test's hosts */
async function mountAcmeServer(server, mount, resolver) {
  const network = { dns_resolver: resolver, ...(server.isCoffer && { allowed_internal_addresses: '127.0.0.0/8' }) };
  const path = `${server.url}/v1/${mount}`;
  await mountAuthority(server, mount);
  await server.write(`sys/mounts/${mount}/tune`, { allowed_response_headers: ['Link', 'Location', 'Replay-Nonce'] });
  await server.write(`${mount}/config/cluster`, { path });
  await server.write(`${mount}/config/acme`, { enabled: true, ...network });
  return { directoryUrl: `${path}/acme/directory`, network };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'acme-server-order',
    longer: 2,
    async prepare(server, data) {
      const { acme, nameServer, trust } = await service(startAcmeClient);
      const { directoryUrl } = await mountAcmeServer(server, 'pki-acme', nameServer.address);
      trust(server.cluster.ca);
      const key = await acme.crypto.createPrivateEcdsaKey();
      const accountKey = await acme.crypto.createPrivateEcdsaKey();
      const polling = { backoffMin: 20, backoffMax: 20, backoffAttempts: 1000 };
      const client = new acme.Client({ directoryUrl, accountKey, ...polling });
      await client.createAccount({ termsOfServiceAgreed: true });
      return async (count) => {
        const name = `${data.word(count)}.${server.id}.${ZONE}`;
        const order = await client.createOrder({ identifiers: [{ type: 'dns', value: name }] });
        const [authorization] = await client.getAuthorizations(order);
        const challenge = authorization.challenges.find(({ type }) => type === 'dns-01');
        nameServer.texts.set(`_acme-challenge.${name}`, [await client.getChallengeKeyAuthorization(challenge)]);
        await client.completeChallenge(challenge);
        await client.waitForValidStatus(authorization);
        const [, csr] = await acme.crypto.createCsr({ altNames: [name] }, key);
        const chain = await client.getCertificate(await client.finalizeOrder(order, csr));
        assert.equal(new X509Certificate(chain).checkHost(name), name);
      };
    },
  },
  {
    name: 'acme-engine-order',
    covers: 'secrets/acme',
    runs: 3,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server) {
      const { address, secret } = await service(startKnot);
      const { directoryUrl, network } = await mountAcmeServer(server, 'pki-upstream', address);
      await server.mount('acme');
      await server.write('acme/config', network);
      await server.write('acme/accounts/own', { directory_url: directoryUrl, ca_bundle: String(server.cluster.ca) });
      const updates = { type: 'rfc2136', zone: ZONE, server: address, tsig_key_name: 'sha256', tsig_secret: secret };
      await server.write('acme/dns-providers/knot', { ...updates, check_servers: address });
      return async (count) => {
        const name = `${server.id}-${count}.${ZONE}`;
        await server.write(`acme/certificates/c${count}`, { account: 'own', dns_provider: 'knot', domains: name });
        const { certificate } = await promptly('the certificate', () => server.read(`acme/creds/c${count}`));
        assert.equal(new X509Certificate(certificate).checkHost(name), name);
      };
    },
  },
  {
    name: 'scep-enrol',
    covers: 'auth/scep',
    clients: 4,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server, data) {
      const scep = await import('../../../../libs/testing/dist/certificates/scep-client.js');
      const challenge = data.word('challenge');
      await server.enableAuth('scep');
      await writePolicy(server, 'devices', ['pki-scep/scep'], ['read', 'update']);
      await server.write('auth/scep/role/devices', {
        auth_type: 'static-challenge',
        challenge,
        token_policies: 'devices',
      });
      const { accessor } = await server.read('sys/auth/scep');
      await mountAuthority(server, 'pki-scep');
      await server.write('sys/mounts/pki-scep/tune', { delegated_auth_accessors: [accessor] });
      const authenticators = { scep: { accessor } };
      await server.write('pki-scep/config/scep', { enabled: true, default_path_policy: 'role:rsa', authenticators });
      const send = (method, operation, body) =>
        server.bytes(method, `pki-scep/scep?operation=${operation}`, body, ANONYMOUS);
      const recipient = scep.scepLeaf(await send('GET', 'GetCACert'));
      const device = scep.scepSigner();
      const csr = scep.scepCsr(device, 'device.example.com', challenge);
      return async () => {
        const message = scep.scepMessage(device, scep.scepEnvelope(recipient, csr));
        assert.ok(scep.scepIssued(device, await send('POST', 'PKIOperation', message)).includes('device.example.com'));
      };
    },
  },
];
