/** The administration screens of the web UI: each everyday task with the mouse and with the keyboard, then bad input. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { HANDS, testedHands } from './hands.mjs';
import { assertNowhere, signIn, signInByToken } from './person.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const MARKUP = '<img/src=x>';
/** The server registers a plugin even if it does not start. */
const PLUGIN = '#!/bin/sh\nexit 1\n';
const POLICIES = {
  admin: 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "scan", "sudo"] }',
  held: `path "secret/data/payroll/*" {
    capabilities = ["read"]
    control_group = { factor "leads" { identity { group_names = ["managers"] } } }
  }`,
  narrow: `
    path "sys/namespaces/" { capabilities = ["list"] }
    path "sys/quotas/rate-limit/" { capabilities = ["list"] }
    path "shop/sys/policies/acl/*" { capabilities = ["list", "read"] }`,
};

let server;
let browser;
let receiver;
let pluginFolder;
/** The token of `ann`, whose reads need approval. */
let requester;

const api = async (method, path, body) => (await must(server, method, path, body))?.data;
const statusOf = async (path) => (await call(server.url, 'GET', path, { token: server.token })).status;
const unwrap = async ({ token }) => (await call(server.url, 'POST', 'sys/wrapping/unwrap', { token })).status;

async function heldRead(name) {
  await api('POST', `secret/data/payroll/${name}`, { data: { total: '1' } });
  return (await must({ ...server, token: requester }, 'GET', `secret/data/payroll/${name}`)).wrap_info;
}

/** A page and what a user does on it. */
async function openTab(handName) {
  const { page, complaints } = await openPage(browser);
  const hand = HANDS[handName](page);
  const button = (name) => page.getByRole('button', { name, exact: true });
  const press = async (name) => {
    await button(name).first().waitFor();
    await hand.press(name);
  };
  const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();
  const checkAxe = async () => {
    if (handName !== 'mouse') return;
    const found = await page.evaluate(`${AXE}; axe.run().then(({ violations }) => violations.map(({ id }) => id))`);
    assert.deepEqual(found, []);
  };
  return {
    ...{ page, complaints, hand, button, press, see, checkAxe, own: handName },
    visit: async (route) => {
      await page.goto(`${server.url}/ui/${route}`);
      await page.getByRole('heading', { level: 1 }).waitFor();
      if (handName === 'keyboard') await hand.press('Skip to content');
    },
    fill: async (fields) => {
      for (const [label, text] of Object.entries(fields)) await hand.type(label, text);
    },
    /** Presses the button of the open dialog, and waits until it has closed. */
    submit: async (name) => {
      await hand.press(name);
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    },
  };
}

before(async () => {
  pluginFolder = mkdtempSync(join(tmpdir(), 'coffer-plugins-'));
  writeFileSync(join(pluginFolder, 'acme'), PLUGIN, { mode: 0o700 });
  receiver = createServer((request, response) => response.writeHead(request.url === '/ok' ? 204 : 500).end());
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  browser = await openChromium();
  server = await startDevServer({ flags: [`-dev-plugin-dir=${pluginFolder}`] });
  for (const [name, policy] of Object.entries(POLICIES)) await api('POST', `sys/policies/acl/${name}`, { policy });
  await api('POST', 'sys/auth/userpass', { type: 'userpass' });
  const login = async (name, policy) => {
    await api('POST', `auth/userpass/users/${name}`, { password: 'p', token_policies: policy });
    return (await must(server, 'POST', `auth/userpass/login/${name}`, { password: 'p' })).auth;
  };
  const [ann, bob] = [await login('ann', 'held'), await login('bob', 'admin')];
  requester = ann.client_token;
  await api('POST', `identity/entity/id/${ann.entity_id}`, { name: 'ann' });
  await api('POST', 'identity/group', { name: 'managers', member_entity_ids: [bob.entity_id] });
  await api('POST', 'sys/namespaces/shop', {});
  await api('POST', 'shop/sys/policies/acl/of-shop', { policy: POLICIES.admin });
});
after(async () => {
  await browser?.close();
  await server?.stop();
  receiver?.close();
  rmSync(pluginFolder, { recursive: true, force: true });
});

/** In this order: some go on where the last one ended. `own` is a name that no other run uses. */
const TASKS = {
  'creates a namespace and a child of it': async ({ visit, press, fill, submit, see, own }) => {
    await visit('namespaces');
    await press('New namespace');
    await fill({ Name: own, 'Custom metadata': `owner=${MARKUP}` });
    await submit('Create');
    await see(`owner: ${MARKUP}`);
    await press(`Add child to ${own}`);
    await fill({ Name: '<b>eu' });
    await submit('Create');
    assert.deepEqual((await api('GET', `sys/namespaces/${own}`)).custom_metadata, { owner: MARKUP });
    assert.deepEqual((await api('LIST', `${own}/sys/namespaces`)).keys, ['<b>eu/']);
  },
  'locks a namespace, and unlocks it with its key': async ({ page, press, fill, submit, own, checkAxe }) => {
    await press(`Lock ${own}`);
    await submit('Lock namespace');
    assert.equal(await statusOf(`${own}/sys/mounts`), 503);
    await press('Reveal unlock key');
    const key = await page.getByLabel('Value of unlock key').textContent();
    await checkAxe();
    await press('I have saved it');
    await assertNowhere(page, key);
    await press(`Unlock ${own}`);
    await fill({ 'Unlock key': key });
    await submit('Unlock');
    assert.equal(await statusOf(`${own}/sys/mounts`), 200);
  },
  'finds a nested namespace and deletes it': async ({ page, button, press, fill, submit, own }) => {
    const searched = page.waitForResponse((response) => response.url().includes('%3CB&'));
    await fill({ 'Search all namespaces': `${own}/<B` });
    await searched;
    await button('Lock shop').waitFor({ state: 'detached' });
    await press(`Delete ${own}/<b>eu`);
    assert.ok(await button('Delete').isDisabled());
    await fill({ 'Type <b>eu to confirm': '<b>eu' });
    await submit('Delete');
    await eventually('its deletion', async () => (await statusOf(`${own}/sys/namespaces?list=true`)) === 404);
  },
  'switches to a namespace and back': async ({ page, visit, button, press, submit, see, checkAxe }) => {
    await press('Namespace root');
    await button('shop').waitFor();
    await checkAxe();
    await submit('shop');
    await button('Namespace shop').waitFor();
    await visit('policies?namespace=shop');
    await see('of-shop');
    await page.getByRole('link', { name: 'Quotas' }).click();
    await page.getByText('2,000,000 for shop/').waitFor();
    await press('Namespace shop');
    await submit('root');
    await page.getByRole('button', { name: 'Namespace shop' }).waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'Quotas' }).waitFor();
  },
  'creates, changes and deletes a rate limit quota': async ({ visit, press, fill, submit, see, own, checkAxe }) => {
    await visit('quotas');
    await press('New rate limit quota');
    await checkAxe();
    await fill({ Name: own, Path: 'shop/', Requests: '500', Interval: '1m' });
    await submit('Save');
    await see('500 requests per 60 seconds');
    await press(`Edit ${own}`);
    await fill({ Requests: '900' });
    await submit('Save');
    const { path, rate, interval } = await api('GET', `sys/quotas/rate-limit/${own}`);
    assert.deepEqual([path, rate, interval], ['shop/', 900, 60]);
    await press(`Delete ${own}`);
    await submit('Delete');
    assert.equal(await statusOf(`sys/quotas/rate-limit/${own}`), 404);
  },
  'limits the leases of a namespace': async ({ press, fill, submit, see, own }) => {
    await must(server, 'POST', `${own}/auth/token/create`, { policies: ['default'], ttl: '1h' });
    await press('New lease count quota');
    await fill({ Name: `${own}-leases`, Path: own, 'Maximum leases': String(own.length) });
    await submit('Save');
    await see(`1 of ${own.length} leases used`);
    assert.equal((await api('GET', `sys/quotas/lease-count/${own}-leases`)).max_leases, own.length);
  },
  'changes, deletes and creates a tenant quota': async ({ press, fill, submit, see, own }) => {
    await press(`Edit the quota of ${own}`);
    await fill({ Mounts: '77' });
    await submit('Save');
    await see('of 77');
    await press(`Delete the quota of ${own}`);
    await submit('Delete');
    await press('New tenant quota');
    await fill({ Namespace: `${own}/` });
    await press('Continue');
    await fill({ Tokens: '500' });
    await submit('Save');
    const quota = await api('GET', `sys/quotas/tenant/${own}`);
    assert.deepEqual([quota.max_mounts, quota.max_tokens], [-1, 500]);
  },
  'approves one request and rejects another': async ({ page, visit, press, submit, see, own, checkAxe }) => {
    const [good, bad] = [await heldRead(`${own}-a`), await heldRead(`${own}-b`)];
    await visit('approvals');
    await see('0 of 1 from managers');
    await checkAxe();
    const review = (name) => page.getByRole('link', { name: `Read secret/data/payroll/${own}-${name}` }).press('Enter');
    await review('a');
    await press('Approve…');
    await submit('Approve');
    await see('1 of 1 from managers');
    await visit('approvals');
    await review('b');
    await press('Reject…');
    await submit('Reject');
    assert.equal(await statusOf(`sys/control-group/requests?list=true`), 200);
    assert.deepEqual([await unwrap(good), await unwrap(bad)], [200, 400]);
    assert.equal(await statusOf(`sys/control-group/requests?list=true`), 404);
  },
  'approves a request by its accessor': async ({ page, visit, press, fill, submit, own }) => {
    const request = await heldRead(`${own}-c`);
    await visit('approvals');
    await fill({ Accessor: request.accessor });
    await press('Look up');
    await press('Approve…');
    await page.getByRole('dialog').waitFor();
    await submit('Approve');
    assert.equal(await unwrap(request), 200);
  },
  'adds a webhook and tests it': async ({ page, visit, press, fill, submit, see, own }) => {
    await api('POST', 'sys/events/config', { allowed_internal_addresses: [] });
    await visit('webhooks');
    await press('Edit webhook settings');
    await fill({ 'Allowed private addresses': '127.0.0.1' });
    await submit('Save');
    await press('New webhook');
    await fill({ Name: own, URL: `http://127.0.0.1:${receiver.address().port}/ok`, 'Event types': 'kv-v2/data-*' });
    await submit('Save');
    await press('Reveal signing secret');
    await page.getByText(/^whsec_/).waitFor();
    await press(`Test ${own}`);
    await see(`${own} accepted the test message.`);
    assert.deepEqual((await api('GET', `sys/events/webhooks/${own}`)).event_types, ['kv-v2/data-*']);
  },
  'sees why deliveries fail, and deletes the webhook': async ({ page, visit, press, submit, see, own, checkAxe }) => {
    const path = `sys/events/webhooks/${own}`;
    await api('POST', 'secret/data/first', { data: {} });
    await eventually('a delivery', async () => (await api('GET', `${path}/deliveries`)).deliveries.length > 0);
    await api('POST', path, { url: `http://127.0.0.1:${receiver.address().port}/broken` });
    await api('POST', 'secret/data/second', { data: {} });
    await eventually('a failure', async () => (await api('GET', path)).failed_attempts > 0);
    await visit('webhooks');
    await press(`Deliveries of ${own}`);
    await see('Failed: the receiver responded with status 500');
    await page
      .getByRole('row', { name: /secret\/data\/first.*Delivered/ })
      .first()
      .waitFor();
    await checkAxe();
    await press(`Delete ${own}`);
    await submit('Delete');
    assert.equal(await statusOf(path), 404);
  },
  'registers a plugin version and pins it': async ({ visit, press, fill, submit, see, own }) => {
    await visit('plugins');
    await press('Register a plugin');
    const sha256 = createHash('sha256').update(PLUGIN).digest('hex');
    await fill({ Name: own, Version: 'v1.2.0', Command: 'acme', 'SHA-256 checksum': sha256 });
    await submit('Register');
    await press(`Pin ${own} v1.2.0`);
    await submit('Pin');
    await see('v1.2.0 Pinned');
    assert.equal((await api('GET', `sys/plugins/pins/secret/${own}`)).version, 'v1.2.0');
  },
  'unpins and deregisters it, and reloads another': async ({ page, visit, press, fill, submit, see, own }) => {
    await press(`Unpin ${own} v1.2.0`);
    await submit('Unpin');
    await press(`Deregister ${own} v1.2.0`);
    await submit('Deregister');
    assert.equal(await statusOf(`sys/plugins/catalog/secret/${own}?version=v1.2.0`), 404);
    await visit('plugins');
    await see('userpass');
    await fill({ 'Search plugins': 'userpass' });
    await eventually('one match', async () => (await page.getByRole('rowheader').count()) === 1);
    await press('Reload userpass');
    await submit('Reload');
    await see('Reloaded userpass.');
  },
  'enables and disables an audit device': async ({ visit, press, fill, submit, see, own }) => {
    const file = join(server.folder, `${own}.log`);
    await visit('audit-devices');
    await see('requests are not audited');
    await press('Enable a device');
    await fill({ Name: own, Description: MARKUP, 'File path': file });
    await submit('Enable');
    await see(MARKUP);
    assert.deepEqual((await api('GET', 'sys/audit'))[`${own}/`].options, { file_path: file });
    await press(`Disable ${own}`);
    await see('This is the only device');
    await submit('Disable');
    assert.deepEqual(await api('GET', 'sys/audit'), {});
  },
};

for (const [handName] of testedHands('mouse'))
  describe(`an administrator, by ${handName}`, () => {
    let tab;
    before(async () => {
      tab = await openTab(handName);
      await signIn(tab.page, `${server.url}/ui/`, 'bob', 'p');
    });
    after(() => tab?.page.close());
    for (const [name, task] of Object.entries(TASKS))
      it(name, async () => {
        await task(tab);
        assert.deepEqual(tab.complaints, []);
      });
  });

describe('the administration screens', () => {
  let tab;
  const signInAgain = async () => {
    await tab.fill({ Username: 'bob', Password: 'p' });
    await tab.press('Sign in');
  };
  before(async () => {
    tab = await openTab('mouse');
    await signIn(tab.page, `${server.url}/ui/`, 'bob', 'p');
  });

  it('keep the input of a rejected save, and overwrite no object of the same name', async () => {
    const { page, visit, press, fill, see } = tab;
    await visit('namespaces');
    await press('New namespace');
    for (const [name, error] of [
      ['a b', 'contains space characters'],
      ['a/b', 'Name: expected a name without slashes'],
      ['shop', 'already exists'],
    ]) {
      await fill({ Name: name, 'Custom metadata': 'a=b' });
      await press('Create');
      await see(error);
      assert.equal(await page.getByLabel('Custom metadata').inputValue(), 'a=b');
    }
    assert.deepEqual((await api('GET', 'sys/namespaces/shop')).custom_metadata, {});
  });

  it("edit a new namespace's default quota in place of a new one, and show a tenant that it is full", async () => {
    const { visit, press, fill, submit, see } = tab;
    await api('POST', 'sys/namespaces/tenant', {});
    await api('POST', 'tenant/sys/mounts/kv', { type: 'kv' });
    const before = await api('GET', 'sys/quotas/tenant/tenant');
    await visit('quotas');
    await press('New tenant quota');
    await fill({ Namespace: 'tenant ' });
    await press('Continue');
    await fill({ Mounts: String(before.usage.mounts) });
    await submit('Save');
    const { max_mounts: mounts, max_tokens: tokens } = await api('GET', 'sys/quotas/tenant/tenant');
    assert.deepEqual([mounts, tokens], [before.usage.mounts, before.max_tokens]);
    await visit('?namespace=tenant');
    await see(`The quota of tenant/ is full. Mounts: ${mounts} of ${mounts}.`);
    await visit('?namespace=root');
  });

  it('warn of a webhook with an unknown namespace', async (test) => {
    const { visit, press, fill, submit, see } = tab;
    test.after(() => api('DELETE', 'sys/events/webhooks/typo'));
    await visit('webhooks');
    await press('New webhook');
    await fill({
      Name: 'typo',
      URL: 'https://hook.invalid',
      'Event types': 'none/*',
      'Child namespaces': 'shop, shpo',
    });
    await submit('Save');
    await see('there is no namespace "shpo"');
  });

  it('mark the audit device that fails', async (test) => {
    const { page, visit } = tab;
    const folder = join(server.folder, 'lost');
    mkdirSync(folder);
    for (const [name, path] of [
      ['lost', join(folder, 'audit.log')],
      ['kept', join(server.folder, 'kept.log')],
    ]) {
      await api('POST', `sys/audit/${name}`, { type: 'file', options: { file_path: path } });
      test.after(() => api('DELETE', `sys/audit/${name}`));
    }
    rmSync(folder, { recursive: true });
    writeFileSync(folder, '');
    server.process.signal('SIGHUP');
    await visit('audit-devices');
    await page.getByRole('rowheader', { name: /^lost Failing/ }).waitFor();
    await page.getByRole('rowheader', { name: 'kept', exact: true }).waitFor();
  });

  it('report a concurrent edit, and then keep the changes of both', async () => {
    const { visit, press, fill, submit, see } = tab;
    const path = 'sys/quotas/rate-limit/shared';
    await api('POST', path, { path: 'shop/', rate: 1000 });
    await visit('quotas');
    await press('Edit shared');
    await fill({ Requests: '2000' });
    await api('POST', path, { path: 'shop/', rate: 1000, interval: 5 });
    await press('Save');
    await see('Somebody else changed "Interval"');
    assert.equal((await api('GET', path)).rate, 1000);
    await submit('Save');
    const { rate, interval } = await api('GET', path);
    assert.deepEqual([rate, interval], [2000, 5]);
  });

  it('edit settings and metadata, and unlock with sudo in place of the key', async () => {
    const { visit, press, fill, submit, hand } = tab;
    await api('POST', 'sys/quotas/config', {
      rate_limit_exempt_paths: ['sys/health'],
      absolute_rate_limit_exempt_paths: ['shop/a'],
    });
    const config = await api('GET', 'sys/quotas/config');
    await visit('quotas');
    await press('Edit rate limit settings');
    await hand.press('Send rate limit headers');
    await submit('Save');
    assert.deepEqual(await api('GET', 'sys/quotas/config'), { ...config, enable_rate_limit_response_headers: true });
    await api('POST', 'sys/namespaces/api-lock/lock/shop', {});
    await visit('namespaces');
    await press('Edit shop');
    await fill({ 'Custom metadata': 'tier=1' });
    await submit('Save');
    await press('Unlock shop');
    await submit('Unlock');
    const { locked, custom_metadata: metadata } = await api('GET', 'sys/namespaces/shop');
    assert.deepEqual([locked, metadata], [false, { tier: '1' }]);
  });

  it('keep the input and the namespace when a session expires after a switch', async () => {
    const { page, visit, button, press, fill, submit } = tab;
    await visit('namespaces');
    await press('Switch to shop');
    await button('Namespace shop').waitFor();
    await visit('namespaces?namespace=shop');
    await press('New namespace');
    await fill({ Name: 'late' });
    await api('POST', 'sys/leases/revoke-prefix/auth/userpass/login/bob', { sync: true });
    // A background request may notice the end of the session first.
    await page.keyboard.press('Enter');
    await page.getByLabel('Username').waitFor();
    await signInAgain();
    await button('Create').waitFor();
    await submit('Create');
    assert.equal(await statusOf('shop/sys/namespaces/late'), 200);
  });

  it('lead out of a namespace that was locked meanwhile, and not into it', async () => {
    const { visit, button, press, fill, submit, see } = tab;
    await api('POST', 'sys/namespaces/api-lock/lock/shop', {});
    await visit('namespaces?namespace=shop');
    await press('Namespace shop');
    await submit('root');
    await press('Namespace root');
    await fill({ 'Full path': 'shop' });
    await press('Switch');
    await see('has been locked');
    await submit('Cancel');
    await button('Namespace root').waitFor();
    await api('POST', 'sys/namespaces/api-lock/unlock/shop', {});
  });

  it('offer a narrow token only what it may do, in a child namespace too', async () => {
    const { page, visit, button, press, see } = await openTab('mouse');
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['narrow'] });
    await signInByToken(page, `${server.url}/ui/`, auth.client_token);
    const denied = [];
    page.on('response', (response) => void (response.status() === 403 && denied.push(response.url())));
    const links = page.getByRole('navigation', { name: 'Main' }).getByRole('link');
    await visit('quotas');
    await see('No permission to read');
    await links.getByText('Quotas').waitFor();
    assert.deepEqual(await links.allTextContents(), [
      'Overview',
      'Projects',
      'Secrets',
      'Engines and auth',
      'Tools',
      'Explain access',
      'Namespaces',
      'Quotas',
    ]);
    assert.equal(await page.getByRole('main').getByRole('button').count(), 0);
    for (const route of ['approvals', 'webhooks', 'plugins', 'audit-devices']) {
      await visit(route);
      await see(route === 'approvals' ? 'No recent requests' : 'You do not have permission');
    }
    await visit('namespaces');
    await button('Switch to shop').waitFor();
    assert.equal(
      await page
        .getByRole('main')
        .getByRole('button', { name: /^(?!Switch to)/ })
        .count(),
      0,
    );
    await press('Switch to shop');
    await links.getByText('Policies').click();
    await see('of-shop');
    assert.deepEqual(denied, []);
    await page.close();
  });

  it('page and search many namespaces with a few requests', async (context) => {
    const { page, visit, button, press, fill } = tab;
    const total = Number(process.env.COFFER_NAMESPACES ?? 120);
    const nameOf = (number) => `a${String(number).padStart(4, '0')}`;
    for (let number = 0; number < total; number++) await api('POST', `sys/namespaces/${nameOf(number)}`, {});
    const lists = [];
    page.on('request', (request) => void (request.url().includes('/v1/sys/namespaces') && lists.push(request.url())));
    const measure = async (what, act, name) => {
      const startMs = performance.now();
      lists.length = 0;
      await act();
      await button(`Switch to ${name}`).waitFor();
      context.diagnostic(`${total} namespaces, ${what}: ${Math.round(performance.now() - startMs)} ms`);
      assert.equal(lists.length, 1, lists.join(' '));
    };
    await measure('first page', () => visit('namespaces'), nameOf(0));
    assert.equal(await page.getByRole('button', { name: /^Switch to/ }).count(), 50);
    await measure('next page', () => press('Next page'), nameOf(50));
    await measure('search', () => page.getByRole('searchbox').fill(nameOf(total - 1)), nameOf(total - 1));
    await press('Namespace root');
    await fill({ 'Full path': nameOf(total - 1) });
    await button(nameOf(total - 1)).waitFor();
    const startMs = performance.now();
    assert.equal(await statusOf('sys/control-group/requests?list=true'), 404);
    context.diagnostic(`${total} namespaces, pending requests: ${Math.round(performance.now() - startMs)} ms`);
  });
});
