/** The records that data format 2 added: how a release stores each kind, and what must hold later. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { eventually } from '../../harness/program.mjs';
import { CENTURY, MOCK_HOST, sendAs } from './kinds.mjs';

/**
 * @typedef {import('./kinds.mjs').Cluster} Cluster
 * @typedef {import('./kinds.mjs').Kind} Kind
 */

/** @type {Kind} */
const keys = {
  async store(cluster) {
    await cluster.must('POST', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec', ttl: CENTURY });
    const { data } = await cluster.must('POST', 'transit/encrypt/k', { plaintext: btoa('one') });
    // The records before and after this have different barrier keys.
    await cluster.must('POST', 'sys/rotate');
    return { ciphertext: data.ciphertext };
  },
  async check(cluster, { ciphertext }) {
    assert.equal(atob((await cluster.must('POST', 'transit/decrypt/k', { ciphertext })).data.plaintext), 'one');
    const { data } = await cluster.must('POST', 'pki/issue/r', { common_name: 'a.test' });
    assert.match(data.certificate, /^-----BEGIN CERTIFICATE/);
  },
};

/** @type {Kind} */
const namespaces = {
  async store(cluster) {
    await cluster.must('POST', 'sys/namespaces/team', {});
    await cluster.must('POST', 'team/sys/mounts/kv', { type: 'kv' });
    await cluster.must('POST', 'team/kv/a', { value: 'of the team' });
    await cluster.must('POST', 'team/sys/policies/acl/reader', { policy: 'path "kv/a" { capabilities = ["read"] }' });
    const { auth } = await cluster.must('POST', 'team/auth/token/create', { policies: ['reader'], ttl: CENTURY });
    assert.equal(`${auth.lease_duration / 3600}h`, CENTURY);
    return { token: auth.client_token };
  },
  async check(cluster, { token }) {
    assert.deepEqual((await sendAs(cluster, token, 'GET', 'team/kv/a')).body.data, { value: 'of the team' });
    assert.equal((await sendAs(cluster, token, 'GET', 'kv/a')).status, 403);
  },
};

/** Returns a root certificate with its key. @param {string} keyFile @param {string} stringMask how to encode the name */
function rootBundle(keyFile, stringMask) {
  const config = `${keyFile}.cnf`;
  writeFileSync(config, `[req]\ndistinguished_name=name\nstring_mask=${stringMask}\n[name]\n`);
  const extensions = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];
  const request = ['req', '-x509', '-config', config, '-key', keyFile, '-subj', '/CN=renewed', '-days', '36500'];
  const certificate = execFileSync('openssl', [...request, ...extensions.flatMap((line) => ['-addext', line])]);
  return `${certificate}${readFileSync(keyFile)}`;
}

/** @param {Cluster} cluster @param {string} issuer @param {string[]} serials @returns those that its CRL lists */
async function listedSerials(cluster, issuer, serials) {
  const response = await fetch(`${cluster.nodes[0].url}/v1/renewed/issuer/${issuer}/crl/der`);
  assert.equal(response.status, 200);
  const crl = Buffer.from(await response.arrayBuffer());
  return serials.filter((serial) => crl.includes(Buffer.from(serial.replaceAll(':', ''), 'hex')));
}

/** Releases before format 6 took two encodings of a CA's name for two CAs, each with half of the CRL. @type {Kind} */
const crls = {
  async store(cluster, { format }) {
    await cluster.must('POST', 'sys/mounts/renewed', { type: 'pki', config: { max_lease_ttl: CENTURY } });
    // The renewal of an expired CRL would hide a missing migration.
    await cluster.must('POST', 'renewed/config/crl', { expiry: CENTURY });
    await cluster.must('POST', 'renewed/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '800000h' });
    const keyFile = join(cluster.folder, 'ca.key');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeFileSync(keyFile, privateKey.export({ format: 'pem', type: 'pkcs8' }));
    const issuers = [];
    const serials = [];
    for (const stringMask of ['nombstr', 'utf8only']) {
      const bundle = { pem_bundle: rootBundle(keyFile, stringMask) };
      const [issuer] = (await cluster.must('POST', 'renewed/issuers/import/bundle', bundle)).data.imported_issuers;
      const { data } = await cluster.must('POST', `renewed/issuer/${issuer}/issue/r`, { common_name: 'a.test' });
      await cluster.must('POST', 'renewed/revoke', { serial_number: data.serial_number });
      issuers.push(issuer);
      serials.push(data.serial_number);
    }
    for (const issuer of issuers)
      assert.equal((await listedSerials(cluster, issuer, serials)).length, format < 6 ? 1 : 2);
    return { issuers, serials };
  },
  async check(cluster, { issuers, serials }) {
    for (const issuer of issuers) assert.deepEqual(await listedSerials(cluster, issuer, serials), serials);
  },
};

/** A Consul server that creates tokens, and fails to delete them. */
async function startConsul() {
  const server = createServer((request, response) => {
    response.statusCode = request.method === 'DELETE' ? 500 : 200;
    response.end(JSON.stringify({ AccessorID: randomUUID(), SecretID: randomUUID() }));
  });
  await once(server.listen(0, MOCK_HOST), 'listening');
  return server;
}

/** Releases before format 7 had no index of the leases whose revocation fails. @type {Kind} */
const leases = {
  async store(cluster) {
    const consul = await startConsul();
    try {
      const address = `${MOCK_HOST}:${consul.address().port}`;
      await cluster.must('POST', 'consul/config/access', { address, token: 'management' });
      const ids = {};
      for (const role of ['live', 'failing']) {
        await cluster.must('POST', `consul/roles/${role}`, { consul_policies: ['a'], ttl: CENTURY });
        ids[role] = (await cluster.must('GET', `consul/creds/${role}`)).lease_id;
      }
      const deletion = once(consul, 'request');
      await sendAs(cluster, cluster.token, 'POST', 'sys/leases/revoke', { lease_id: ids.failing, sync: false });
      await deletion;
      return ids;
    } finally {
      consul.close();
    }
  },
  async check(cluster, { live, failing }) {
    const lookUp = (id) => sendAs(cluster, cluster.token, 'POST', 'sys/leases/lookup', { lease_id: id });
    assert.ok((await lookUp(live)).body.data.ttl > 0);
    const retried = await sendAs(cluster, cluster.token, 'POST', 'sys/leases/revoke', {
      lease_id: failing,
      sync: true,
    });
    assert.ok(retried.status >= 400);
    const isReported = async () => {
      const { conditions } = (await cluster.must('GET', 'sys/conditions')).data;
      return conditions.some(({ code, path }) => code === 'revocation-failing' && path === 'consul/creds/failing');
    };
    await eventually('the failed revocation is reported', isReported, undefined, 500);
    await cluster.must('POST', 'sys/leases/revoke-force/consul/creds/failing');
    assert.equal((await lookUp(failing)).status, 400);
  },
};

/** The names are keys in testdata. */
export const FORMAT_2_RECORDS = {
  'transit and CA keys': keys,
  namespaces,
  'CRLs of a renewed CA': crls,
  'leases and failed revocations': leases,
};
