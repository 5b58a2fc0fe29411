/** What a page shows after an action: fresh data, no former value, the server's warnings, and its own namespace. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { assertNowhere, signInByToken } from './person.mjs';

describe('after an action', () => {
  let server;
  let browser;
  let page;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const open = (path) => page.goto(`${server.url}/ui/${path}`);
  const said = (text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();
  const press = (name) => page.getByRole('button', { name, exact: true }).click();

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('a restore hides the revealed value that it has replaced', async () => {
    for (const key of ['first-value', 'second-value']) await ask('POST', 'secret/data/app', { data: { key } });
    await open('secret/secret/app');
    await press('Reveal key');
    await page.getByText('second-value').waitFor();
    await press('Restore version 1');
    await press('Restore');
    await said('Restored version 1 as version 3.');
    await assertNowhere(page, 'second-value');
    await press('Reveal key');
    await page.getByText('first-value').waitFor();
  });

  it("the generic form shows a colleague's value before it overwrites it", async () => {
    await ask('POST', 'secret/metadata/notes', { max_versions: 7 });
    await open('engine/secret/?at=metadata/{path}&name=notes');
    const field = page.getByRole('textbox', { name: /^Max versions/ });
    await field.fill('three');
    await press('Write');
    await page.getByText('Max versions: expected a number').waitFor();
    await field.fill('3');
    await press('Write');
    await page.getByText(/This overwrites Max versions\./).waitFor();
    await page.getByRole('row', { name: /^max_versions 7/ }).waitFor();
    assert.equal((await ask('GET', 'secret/metadata/notes')).max_versions, 7);
    await press('Write');
    await said('Written.');
    assert.equal((await ask('GET', 'secret/metadata/notes')).max_versions, 3);
  });

  it("the server's warning about a shortened certificate is shown once", async () => {
    await ask('POST', 'sys/mounts/pki', { type: 'pki' });
    await ask('POST', 'pki/root/generate/internal', { common_name: 'Example CA', key_type: 'ec', ttl: '700h' });
    await ask('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', max_ttl: '1h' });
    await open('engine/pki/');
    await page.getByRole('combobox', { name: 'Role' }).selectOption('web');
    await page.getByRole('textbox', { name: /^Common name/ }).fill('www.example.com');
    await page.getByRole('textbox', { name: /^TTL/ }).fill('200h');
    await press('Issue');
    await page.getByRole('button', { name: /^Revoke www.example.com/ }).waitFor();
    assert.equal(await page.getByText(/^Warning: .*TTL/i).count(), 1);
  });

  it("the overview lists the token's leases in its own namespace only", async () => {
    await ask('POST', 'sys/namespaces/team');
    for (const mount of ['outer', 'team/inner']) {
      await ask('POST', mount.replace(/\w+$/, 'sys/mounts/$&'), { type: 'ssh', config: { default_lease_ttl: '1h' } });
      await ask('POST', `${mount}/roles/app`, { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
      await ask('POST', `${mount}/creds/app`, { ip: '127.0.0.1' });
    }
    const leases = page
      .getByRole('region', { name: 'Expiring soon' })
      .getByRole('listitem')
      .filter({ hasText: 'Lease' });
    for (const [namespace, lease] of [
      ['team', /inner\/creds\/app/],
      ['root', /outer\/creds\/app/],
    ]) {
      await open(`?namespace=${namespace}`);
      await leases.first().waitFor();
      assert.equal(await leases.count(), 1);
      assert.match(await leases.textContent(), lease);
    }
  });
});
