/** What goes wrong at a destination shows on the association, with the remedy. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { TYPES, startStore } from './mocks/index.mjs';

for (const type of TYPES)
  it(type, async (test) => {
    const store = await startStore(type);
    test.after(() => store.close());
    const server = await startDevServer({ env: store.env });
    test.after(() => server.stop());
    const path = `sys/sync/destinations/${type}/prod`;
    const shown = (row) => `${row.sync_status} ${row.last_error}`;
    async function sync(name, value) {
      await must(server, 'POST', `secret/data/${encodeURIComponent(name)}`, { data: { value } });
      const { data } = await must(server, 'POST', `${path}/associations/set`, { mount: 'secret', secret_name: name });
      return Object.values(data.associated_secrets).map(shown).join();
    }
    const recovers = () =>
      eventually('a retry', async () => {
        const { data } = await must(server, 'GET', 'sys/sync/associations/secret/app');
        return data.associated_destinations[`${type}/prod`].sync_status === 'SYNCED';
      });

    await must(server, 'POST', path, { ...store.fields, allowed_ipv4_addresses: [] });
    assert.match(await sync('app', 'hunter1'), /^CLIENT_SIDE_ERROR .*allowed_ipv4_addresses/);
    assert.deepEqual(store.requests, []);
    await must(server, 'POST', path, store.fields);
    await recovers();

    assert.match(await sync('large', 'x'.repeat(70_000)), /^CLIENT_SIDE_ERROR .*bytes/);
    assert.equal(await sync('a b', 'first'), 'SYNCED ');
    assert.match(await sync('a!b', 'second'), /^CLIENT_SIDE_ERROR .*secret_name_template/);

    store.expireCredentials();
    assert.match(await sync('app', 'hunter2'), /^CLIENT_SIDE_ERROR .*credentials/);
    store.expireCredentials(false);
    await recovers();

    store.throttle();
    assert.match(await sync('app', 'hunter3'), /^EXTERNAL_SERVICE_ERROR .*rate limit/);
    store.throttle(false);
    await recovers();

    const values = store.names().map((name) => /first|hunter\d/.exec(store.value(name))[0]);
    assert.deepEqual(values.sort(), ['first', 'hunter3']);
    assert.doesNotMatch(server.process.log, /hunter/);
  });
