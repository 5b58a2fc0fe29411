/** EST (RFC 7030) through a standby: by strongSwan's `pki`, and by clients that try to get what is not theirs. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { TestAuthority } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { tlsListeners } from '../harness/tls-listeners.mjs';

let authority;
let cluster;
let port;
let root;
let settings;

const ask = async (method, path, body) => (await cluster.must(method, path, body))?.data;
const file = (name) => join(cluster.folder, name);
const openssl = (args, input) => String(execFileSync('openssl', args, { input, cwd: cluster.folder, stdio: 'pipe' }));
const strongSwan = async (...args) => {
  const whole = [...args, '--url', `https://127.0.0.1:${port}`, '--cacert', authority.caFile, '--outform', 'pem'];
  return (await promisify(execFile)('pki', whole, { cwd: cluster.folder, timeout: 120_000 })).stdout;
};

/** Leaves `NAME.key` and `NAME.csr`. @returns the request as EST sends it */
function requestOf(name, subject = `/CN=${name}.example.com`, ...extensions) {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`];
  const more = extensions.flatMap((one) => ['-addext', one]);
  openssl(['req', '-new', ...key, '-subj', subject, ...more, '-outform', 'DER', '-out', `${name}.csr`]);
  return readFileSync(file(`${name}.csr`), 'base64');
}

/** @param {{auth?: string, shown?: {cert: string, key: Buffer}, headers?: object}} client */
async function est(path, body, { auth, shown, headers } = {}) {
  const sent = request({
    ...{ host: '127.0.0.1', port, agent: false, ca: readFileSync(authority.caFile), auth, ...shown },
    path: path.startsWith('/') ? path : `/.well-known/est/${path}`,
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'content-type': 'application/pkcs10', ...headers },
  });
  const [answer] = await once(sent.end(body), 'response');
  return { status: answer.statusCode, headers: answer.headers, text: await text(answer) };
}

const statusOf = async (...args) => (await est(...args)).status;
const ann = { auth: 'ann:a:b' };

/** A device that has enrolled by the password. */
async function device(name, path = 'simpleenroll', ...wish) {
  const answer = await est(path, requestOf(name, ...wish), ann);
  assert.equal(answer.status, 200, answer.text);
  const cert = openssl(['pkcs7', '-inform', 'DER', '-print_certs'], Buffer.from(answer.text, 'base64'));
  return { shown: { cert, key: readFileSync(file(`${name}.key`)) }, read: new X509Certificate(cert) };
}

const allowing = (...paths) => ({
  policy: paths.map((path) => `path "pki/${path}" { capabilities = ["update"] }`).join('\n'),
});
const addUser = (name, more) =>
  ask('POST', `auth/userpass/users/${name}`, {
    password: 'a:b',
    token_type: 'batch',
    token_policies: 'first',
    ...more,
  });

before(async () => {
  authority = await TestAuthority.create();
  const listeners = await tlsListeners(authority, 2);
  cluster = await Cluster.start({ nodes: 2, settings: listeners.settings });
  port = listeners.portOf((await cluster.standbys())[0]);
  for (const type of ['userpass', 'cert']) await ask('POST', `sys/auth/${type}`, { type });
  const { 'userpass/': userpass, 'cert/': cert } = await ask('GET', 'sys/auth');
  await ask('POST', 'sys/mounts/pki', { type: 'pki' });
  const flags = [userpass, cert].map(({ accessor }) => `-delegated-auth-accessors=${accessor}`);
  assert.equal((await cluster.cli(cluster.nodes[0], ['secrets', 'tune', ...flags, 'pki'])).code, 0);
  await ask('POST', 'sys/mounts/pki/tune', { default_lease_ttl: '1h' });
  root = (await ask('POST', 'pki/root/generate/internal', { common_name: 'Top', key_type: 'ec', ttl: '9h' }))
    .certificate;
  for (const role of ['web', 'unnamed'])
    await ask('POST', `pki/roles/${role}`, { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec' });
  await ask('PUT', 'sys/policy/first', allowing('roles/+/est/simpleenroll', 'est/simpleenroll'));
  await ask('PUT', 'sys/policy/next', allowing('roles/web/est/simplereenroll'));
  await addUser('ann');
  await ask('POST', 'auth/cert/certs/devices', { certificate: root, token_type: 'batch', token_policies: 'next' });
  settings = {
    enabled: true,
    default_mount: true,
    default_path_policy: 'role:web',
    label_to_path_policy: { any: 'sign-verbatim' },
    authenticators: {
      userpass: { accessor: userpass.accessor },
      cert: { accessor: cert.accessor, cert_role: 'devices' },
    },
  };
  await ask('POST', 'pki/config/est', settings);
});

after(async () => {
  await cluster?.stop();
  authority?.remove();
});

/** With other settings for a while. */
async function having(changes, body) {
  await ask('POST', 'pki/config/est', changes);
  await body().finally(() => ask('POST', 'pki/config/est', settings));
}

it('gives strongSwan its authority, a certificate by a password, and the next one by that', async () => {
  await strongSwan('--estca', '--caout', 'top.pem');
  assert.equal(readFileSync(file('top.pem'), 'utf8').trim(), root);
  const enroll = (name, ...more) => {
    requestOf(name, '/CN=swan.example.com');
    return strongSwan('--est', '--in', `${name}.csr`, '--cacert', 'top.pem', ...more);
  };
  writeFileSync(file('first.pem'), await enroll('first', '--userpass', 'ann:a:b'));
  const next = await enroll('next', '--cert', 'first.pem', '--key', 'first.key');
  assert.match(openssl(['verify', '-CAfile', 'top.pem', '-verify_hostname', 'swan.example.com'], next), /OK/);
  assert.equal(openssl(['x509', '-noout', '-pubkey'], next), openssl(['pkey', '-in', 'next.key', '-pubout']));
});

describe('a client', () => {
  it('is asked for a password, in the same words whatever was wrong', async () => {
    const csr = requestOf('a');
    const names = ['nobody', '', '../../token/create', 'ann/', 'ann/../ann', 'ann\n'];
    const clients = [{}, { auth: 'ann:wrong' }, ...names.map((name) => ({ auth: `${name}:a:b` }))];
    const { certFile, keyFile } = await authority.issue('a.example.com');
    clients.push({ shown: { cert: readFileSync(certFile), key: readFileSync(keyFile) } });
    const answers = new Set();
    for (const client of clients) {
      const { status, headers, text: said } = await est('simpleenroll', csr, client);
      answers.add(`${status} ${headers['www-authenticate']} ${said}`);
    }
    assert.equal(answers.size, 1, [...answers].join());
    assert.match([...answers][0], /^401 Basic /);
  });

  it('is locked out like at any login, and recorded without its password', async () => {
    await addUser('bob');
    await ask('PUT', 'sys/audit/file', { type: 'file', options: { file_path: file('audit.log') } });
    const csr = requestOf('a');
    assert.equal(await statusOf('simpleenroll', csr, { auth: 'bob:a:b' }), 200);
    for (let guess = 0; guess < 5; guess++) await est('simpleenroll', csr, { auth: 'bob:a guess' });
    assert.equal(await statusOf('simpleenroll', csr, { auth: 'bob:a:b' }), 401);
    await ask('DELETE', 'sys/audit/file');
    const log = readFileSync(file('audit.log'), 'utf8');
    assert.match(log, /"path":"auth\/userpass\/login\/bob"/);
    assert.match(log, /"display_name":"userpass-bob".*"path":"pki\/roles\/web\/est\/simpleenroll"/);
    assert.doesNotMatch(log, new RegExp(`a guess|"a:b"|${btoa('bob:a:b')}|hvb\\.`));
  });

  it('gets what policy, role and path policies allow, and never an authority', async () => {
    await addUser('cid', { token_policies: 'default' });
    assert.equal(await statusOf('simpleenroll', requestOf('a'), { auth: 'cid:a:b' }), 403);
    assert.equal(await statusOf('simpleenroll', requestOf('a', undefined, 'subjectAltName=DNS:bank.org'), ann), 400);
    assert.equal(await statusOf('/v1/pki/roles/unnamed/est/simpleenroll', requestOf('a'), ann), 403);
    const { read } = await device('a', 'any/simpleenroll', '/CN=bank.org', 'basicConstraints=critical,CA:TRUE');
    assert.deepEqual([read.subject, read.ca], ['CN=bank.org', false]);
    await having({ label_to_path_policy: {} }, async () => {
      assert.equal(await statusOf('any/simpleenroll', requestOf('a'), ann), 404);
      assert.equal(await statusOf('/v1/pki/est/simpleenroll', requestOf('a'), ann), 403);
    });
  });

  it('renews its own names alone, and nothing once it is revoked', async () => {
    const own = await device('own');
    const kept = async () => (await ask('LIST', 'pki/certs')).keys.length;
    const before = await kept();
    const another = requestOf('b', '/CN=own.example.com', 'subjectAltName=DNS:b.example.com');
    for (const csr of [requestOf('b'), another]) assert.equal(await statusOf('simplereenroll', csr, own), 400);
    assert.equal(await kept(), before);
    const same = requestOf('b', '/CN=own.example.com');
    assert.equal(await statusOf('simplereenroll', same, own), 200);
    await ask('PUT', 'sys/policy/next', allowing('roles/web/est/*'));
    await ask('POST', 'pki/revoke', { certificate: own.shown.cert });
    for (const path of ['simpleenroll', 'simplereenroll'])
      assert.match((await est(path, same, own)).text, /is revoked/);
    await having({ authenticators: { cert: settings.authenticators.cert } }, async () => {
      assert.equal(await statusOf('simpleenroll', same, { ...own, ...ann }), 401);
    });
    await addUser('dan', { token_policies: 'next' });
    for (const shown of [undefined, own.shown])
      assert.equal(await statusOf('simplereenroll', same, { shown, auth: 'dan:a:b' }), 403);
  });

  it('gains no usage by a renewal', async () => {
    await ask('PUT', 'sys/policy/next', allowing('roles/web/est/simplereenroll', 'est/simplereenroll'));
    await ask('POST', 'pki/roles/client', { allow_any_name: true, key_type: 'ec', server_flag: false });
    const { certificate, private_key } = await ask('POST', 'pki/issue/client', { common_name: 'a.example.com' });
    const client = { shown: { cert: certificate, key: private_key } };
    assert.match((await est('simplereenroll', requestOf('a'), client)).text, /must not add usages/);
    const renew = (...more) => statusOf('any/simplereenroll', requestOf('a', undefined, ...more), client);
    const same = 'extendedKeyUsage=clientAuth';
    // A certificate that names no usage is good for most.
    const wishes = [[], [`${same},OCSPSigning`], [same, 'keyUsage=cRLSign'], [same, '1.2.3.4=ASN1:UTF8String:admin']];
    for (const wish of wishes) assert.equal(await renew(...wish), 400, wish.join());
    assert.equal(await renew(same), 200);
    const wish = [undefined, '1.2.3.4=ASN1:UTF8String:guest'];
    const plain = await device('plain', 'any/simpleenroll', ...wish);
    assert.equal(await statusOf('any/simplereenroll', requestOf('plain', ...wish), plain), 200);
    const responder = requestOf('plain', ...wish, 'extendedKeyUsage=OCSPSigning');
    assert.equal(await statusOf('any/simplereenroll', responder, plain), 400);
  });

  it('gets nothing by a certificate whose issuer is revoked, and no renewal once that is gone', async () => {
    await ask('PUT', 'sys/policy/next', allowing('roles/web/est/*'));
    const lost = await ask('POST', 'pki/root/generate/internal', { common_name: 'Lost', key_type: 'ec', ttl: '9h' });
    await ask('POST', 'auth/cert/certs/devices', { certificate: `${root}\n${lost.certificate}` });
    const made = await ask('POST', `pki/issuer/${lost.issuer_id}/issue/web`, { common_name: 'a.example.com' });
    const [client, csr] = [{ shown: { cert: made.certificate, key: made.private_key } }, requestOf('a')];
    assert.equal(await statusOf('simplereenroll', csr, client), 200);
    await ask('POST', `pki/issuer/${lost.issuer_id}/revoke`, {});
    for (const path of ['simpleenroll', 'simplereenroll'])
      assert.match((await est(path, csr, client)).text, /is revoked/);
    await ask('DELETE', `pki/issuer/${lost.issuer_id}`);
    assert.match((await est('simplereenroll', csr, client)).text, /client certificate rejected/);
  });

  it('is logged in for no request that the path does not serve', async () => {
    const wrong = { auth: 'ann:wrong' };
    for (const path of ['simpleenroll', 'simpleenroll?help=1'])
      assert.equal(await statusOf(path, undefined, wrong), 403);
  });

  it('is held to the quota of the auth method, and told when to come again', async () => {
    await ask('POST', 'sys/quotas/config', { enable_rate_limit_response_headers: true });
    await ask('POST', 'sys/quotas/rate-limit/logins', { path: 'auth/userpass/', rate: 1, interval: '1h' });
    await est('simpleenroll', '', ann);
    const { status, headers } = await est('simpleenroll', '', ann);
    await ask('DELETE', 'sys/quotas/rate-limit/logins');
    assert.equal(status, 429);
    assert.ok(Number(headers['retry-after']) > 0);
  });

  it('hears that there are no attributes, as RFC 7030 words it', async () => {
    assert.equal(await statusOf('csrattrs'), 404);
  });

  it('gets no token that outlives its request, and hears what is wrong with its request', async () => {
    await addUser('eve', { token_type: 'service' });
    const tokens = async () => (await ask('LIST', 'auth/token/accessors')).keys;
    const [before, csr] = [await tokens(), requestOf('a')];
    assert.match((await est('simpleenroll', csr, { auth: 'eve:a:b' })).text, /expected token_type=batch/);
    assert.deepEqual(await tokens(), before);
    const wrapped = await est('simpleenroll', csr, { ...ann, headers: { 'x-vault-wrap-ttl': '60' } });
    assert.match(wrapped.headers['content-type'], /^application\/pkcs7-mime/);
    assert.equal(await statusOf('simpleenroll', csr, { ...ann, headers: { 'content-type': 'text/plain' } }), 415);
    for (const body of ['', '!', csr.slice(0, -8)]) assert.equal(await statusOf('simpleenroll', body, ann), 400);
  });
});

describe('a mount', () => {
  const write = async (path, body) =>
    JSON.stringify((await cluster.request(cluster.nodes[0], 'POST', path, { body })).body);
  const open = { enabled: true, default_path_policy: 'sign-verbatim' };

  it('has nobody logged in at a method that it is not tuned for, or of another namespace', async () => {
    const { authenticators } = settings;
    await ask('POST', 'sys/namespaces/shop', {});
    const config = { delegated_auth_accessors: authenticators.userpass.accessor };
    await ask('POST', 'shop/sys/mounts/pki', { type: 'pki', config });
    await ask('POST', 'sys/mounts/untuned', { type: 'pki' });
    for (const mount of ['shop/pki', 'untuned']) {
      await ask('POST', `${mount}/config/est`, { ...open, authenticators });
      assert.match((await est(`/v1/${mount}/est/simpleenroll`, 'AAAA', ann)).text, /cannot delegate the login/);
    }
    assert.match(
      await write('shop/pki/config/est', { label_to_path_policy: { a: 'sign-verbatim' } }),
      /root namespace/,
    );
  });

  it('is found by a standby as soon as it has a place', async () => {
    const active = await cluster.active();
    const [standby] = await cluster.standbys();
    await having({}, async () => {
      for (let count = 0; count < 20; count++) {
        const body = { label_to_path_policy: { [`l${count}`]: 'role:web' } };
        await cluster.request(active, 'POST', 'pki/config/est', { body });
        const answer = await fetch(`${standby.url}/.well-known/est/l${count}/cacerts`);
        assert.equal(answer.status, 200, await answer.text());
      }
    });
  });

  it('has its places below .well-known for itself, until it is off or gone', async () => {
    await ask('POST', 'sys/mounts/other', { type: 'pki' });
    await ask('POST', 'other/root/generate/internal', { common_name: 'Other', key_type: 'ec' });
    assert.match(await write('other/config/est', { ...open, default_mount: true }), /est\/ is already served by pki\//);
    for (const path of ['../../v1/sys/health', '%2e%2e/cacerts', 'none/cacerts', 'any/a%2fcacerts', '/.well-known/a'])
      assert.ok([400, 404].includes(await statusOf(path)), path);
    await having({ enabled: false }, async () => {
      assert.deepEqual([await statusOf('cacerts'), await statusOf('/v1/pki/roles/web/est/cacerts')], [404, 404]);
      await ask('POST', 'other/config/est', { ...open, default_mount: true });
      assert.equal((await est('cacerts')).text, (await est('/v1/other/est/cacerts')).text);
      await ask('DELETE', 'sys/mounts/other');
    });
    assert.equal(await statusOf('cacerts'), 200);
  });
});
