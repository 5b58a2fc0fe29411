/** An unknown member of a field that is an object draws a warning, as an unknown field does, unless it protects. */
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { warningsFrom } from '../harness/call.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';

const server = await startDevServer();
after(() => server.stop());
await must(server, 'POST', 'sys/mounts/transit', { type: 'transit' });
await must(server, 'POST', 'transit/keys/k', {});

const lockout = { user_lockout_config: { colour: 'red', lockout_duration: '1m' } };
const batch = { batch_input: [{ plaintext: 'YQ==', input: 'YQ==', contxt: 'YQ==', key_version: 1, blank: '' }] };

for (const [method, path, body, expected] of [
  ['POST', 'sys/auth/up', { type: 'userpass', config: lockout }, 'user_lockout_config: [colour]'],
  ['POST', 'sys/auth/up/tune', lockout, 'user_lockout_config: [colour]'],
  ['POST', 'secret/data/a', { data: { a: 1 }, options: { colour: 5 } }, 'options: [colour]'],
  ['PATCH', 'secret/data/a', { data: { a: 2 }, options: { colour: 5, cas: 1 } }, 'options: [colour]'],
  ['POST', 'transit/encrypt/k', batch, 'batch_input: [contxt]'],
  ['POST', 'transit/hmac/k', batch, 'batch_input: [contxt]'],
]) {
  it(`${method} ${path} warns of ${expected}`, async () => {
    const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
    const warnings = await warningsFrom(server, method, path, body, { headers });
    assert.deepEqual(warnings, [`Endpoint ignored these unrecognized parameters in ${expected}`]);
  });
}
