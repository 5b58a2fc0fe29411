/**
 * What strangers can do to those who initialise, unseal and rekey: nothing. They are on the same machine as everybody else, so
 * that no address tells them apart.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { generateKey } from 'openpgp';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually, freePort, pause } from '../harness/program.mjs';
import { foundInMemory } from './process-memory.mjs';

/** A client that gives up while its request is worked on. */
async function beginAndLeave(url, path, body) {
  const { hostname, port, host } = new URL(url);
  const text = JSON.stringify(body);
  const socket = connect(Number(port), hostname);
  socket.write(`PUT /v1/${path} HTTP/1.1\r\nHost: ${host}\r\nContent-Length: ${text.length}\r\n\r\n${text}`);
  await pause(30);
  socket.destroy();
}

describe('a node with five shares, three of which unseal', () => {
  let cluster;
  let node;
  let keys;
  let opened;
  before(async () => {
    const port = await freePort();
    opened = `http://127.0.0.1:${port}`;
    cluster = await Cluster.start({
      nodes: 1,
      initialise: false,
      settings: `listener "tcp" {
  address = "127.0.0.1:${port}"
  tls_disable = true
  disable_unauthed_rekey_endpoints = false
  disable_unauthed_generate_root_endpoints = false
}
`,
    });
    [node] = cluster.nodes;
  });
  after(() => cluster?.stop());

  it('can be initialised after keys were refused that cannot encrypt, and after a client left that began it', async () => {
    const { publicKey } = await generateKey({ userIDs: [{ name: 'Signer' }], subkeys: [], format: 'object' });
    const signing = Buffer.from(publicKey.write()).toString('base64');
    const init = (body) =>
      call(node.url, 'PUT', 'sys/init', { body: { secret_shares: 5, secret_threshold: 3, ...body } });
    for (const wrong of [{ root_token_pgp_key: signing }, { pgp_keys: Array(5).fill(signing) }]) {
      const refused = await init(wrong);
      assert.deepEqual([refused.status, refused.body.errors], [400, ['the PGP key cannot be used to encrypt']]);
      assert.equal((await call(node.url, 'GET', 'sys/init')).body.initialized, false);
    }
    await beginAndLeave(node.url, 'sys/init', { secret_shares: 5, secret_threshold: 3 });
    const { status, body } = await init({});
    assert.equal(status, 200, JSON.stringify(body));
    keys = body.keys_base64;
    cluster.token = body.root_token;
  });

  it('is unsealed by right shares, whatever strangers give between them', async () => {
    const unseal = (body) => call(node.url, 'PUT', 'sys/unseal', { body });
    for (const key of keys.slice(0, 3)) {
      for (let given = 0; given < 20; given++) await unseal({ key: randomBytes(33).toString('base64') });
      // It counts, even where it completes a set of wrong ones and is answered with 400.
      await unseal({ key });
    }
    assert.equal((await call(node.url, 'GET', 'sys/seal-status')).body.sealed, false);
    await cluster.ready();
  });

  it('lets no stranger end or read an attempt that its key holders began', async () => {
    for (const [path, body] of [
      ['sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }],
      ['sys/generate-root/attempt', {}],
    ]) {
      const { nonce } = (await call(opened, 'PUT', path, { body })).body;
      const { body: seen } = await call(opened, 'GET', path);
      assert.deepEqual([seen.started, seen.nonce, seen.started_by], [true, '', 'a client without a token'], path);
      assert.equal((await call(opened, 'DELETE', path)).status, 400, path);
      assert.equal((await call(opened, 'DELETE', `${path}?nonce=x`)).status, 400, path);
      assert.equal((await call(opened, 'DELETE', `${path}?nonce=${nonce}`)).status, 204, path);
      // Clients without a token do not delay those that have one.
      await call(opened, 'PUT', path, { body });
      const begun = await cluster.request(node, 'PUT', path, { body });
      assert.equal(begun.status, 200, path);
      assert.notEqual(begun.body.nonce, nonce);
      assert.equal((await cluster.request(node, 'DELETE', path)).status, 204, path);
    }
  });
});

describe('two nodes', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 2 });
  });
  after(() => cluster?.stop());

  it('hold no unseal key in memory once they are sealed, in no form', async () => {
    const [node] = await cluster.standbys();
    const [text] = cluster.keys;
    const key = Buffer.from(text, 'base64');
    const forms = { raw: key, base64: Buffer.from(text), hex: Buffer.from(key.toString('hex')) };
    assert.ok(foundInMemory(node.process.pid, forms).includes('raw'));
    // Tools that unseal send their share without asking whether it is still needed.
    const sendShare = () => call(node.url, 'PUT', 'sys/unseal', { body: { key: text } });
    for (const { status } of await Promise.all(Array.from({ length: 50 }, sendShare))) assert.equal(status, 200);
    assert.equal((await cluster.request(node, 'PUT', 'sys/seal')).status, 204);
    let found;
    const isCleared = async () => (found = foundInMemory(node.process.pid, forms)).length === 0;
    await eventually('it is cleared', isCleared, 40_000, 1000).catch(() => assert.deepEqual(found, []));
    await cluster.unseal(node);
  });

  it('hold no transit key in memory once they are sealed', async () => {
    const node = await cluster.active();
    const send = async (method, path, body) => {
      const response = await cluster.request(node, method, path, { body });
      assert.ok(response.status < 300, `${path}: ${JSON.stringify(response.body)}`);
      return response.body?.data;
    };
    await send('POST', 'sys/mounts/transit', { type: 'transit' });
    const raw = {};
    for (const [type, derived] of [
      ['aes256-gcm96', false],
      ['aes256-gcm96', true],
      ['chacha20-poly1305', false],
      ['xchacha20-poly1305', false],
    ]) {
      const name = `${type}-${derived}`;
      const context = derived ? { context: 'QQ==' } : {};
      await send('POST', `transit/keys/${name}`, { type, derived, exportable: true });
      const { ciphertext } = await send('POST', `transit/encrypt/${name}`, { plaintext: 'QUJD', ...context });
      await send('POST', `transit/decrypt/${name}`, { ciphertext, ...context });
      await send('POST', `transit/hmac/${name}`, { input: 'QUJD' });
      for (const kind of ['encryption-key', 'hmac-key'])
        raw[`${name} ${kind}`] = Buffer.from((await send('GET', `transit/export/${kind}/${name}`)).keys[1], 'base64');
    }
    assert.ok(foundInMemory(node.process.pid, raw).includes('aes256-gcm96-false encryption-key'));
    await send('PUT', 'sys/seal');
    let found;
    await eventually(
      'they are cleared',
      async () => {
        found = foundInMemory(node.process.pid, raw);
        return found.length === 0;
      },
      20_000,
      500,
    ).catch(() => assert.deepEqual(found, []));
    await cluster.unseal(node);
    await cluster.ready();
  });

  it('are rekeyed by the documented command, with a token, through any node', async () => {
    const [standby] = await cluster.standbys();
    const run = async (...args) => {
      const { code, stdout, stderr } = await cluster.cli(standby, ['operator', ...args]);
      assert.equal(code, 0, stderr);
      return stdout;
    };
    const begun = await run('rekey', '-init', '-key-shares=5', '-key-threshold=3');
    const [, nonce] = /Nonce +(\S+)/.exec(begun) ?? [];
    assert.match(begun, /New Shares +5\nNew Threshold +3/);
    assert.match(await run('rekey', '-status'), new RegExp(`Nonce +${nonce}`));
    assert.match(await run('rekey', `-nonce=${nonce}`, cluster.keys[0]), /Key 5: \S+/);
    assert.match(await run('generate-root', '-init'), /OTP +\S{28}/);
    assert.equal((await call(standby.url, 'GET', 'sys/generate-root/attempt')).status, 403);
    await run('generate-root', '-cancel');
    const { body } = await cluster.request(standby, 'PUT', 'auth/token/create', { body: { policies: ['default'] } });
    const weak = { token: body.auth.client_token };
    for (const path of ['sys/rekey/init', 'sys/generate-root/attempt'])
      assert.equal((await call(standby.url, 'PUT', path, { ...weak, body: {} })).status, 403, path);
  });

  it('are asked for by the command that says why it is refused, and where to read on', async () => {
    const [standby] = await cluster.standbys();
    const { body } = await cluster.request(standby, 'PUT', 'auth/token/create', { body: { policies: ['default'] } });
    for (const [token, status] of [
      ['', 403],
      [body.auth.client_token, 403],
    ])
      for (const [command, path] of [
        ['generate-root', 'sys/generate-root/attempt'],
        ['rekey', 'sys/rekey/init'],
      ])
        for (const step of ['-init', '-status', '-cancel']) {
          const { code, stderr } = await cluster.cli(standby, ['operator', command, step], token);
          assert.equal(code, 2);
          assert.match(
            stderr,
            new RegExp(`/v1/${path}\nCode: ${status}\\.[^]*Generate a root token`),
            `${command} ${step}`,
          );
        }
  });
});
