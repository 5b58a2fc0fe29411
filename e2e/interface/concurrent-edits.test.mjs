/** Somebody else changes an object while its form is being saved. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { codeOf } from '../harness/authenticator.mjs';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { beforeNextWrite, signInByToken } from './person.mjs';

const ALL = 'capabilities = ["create", "read", "update", "delete", "list"]';
const QUOTA = 'sys/quotas/lease-count/leases';
const POLICY = [
  `path "*" { ${ALL} }`,
  ...['kv/app', 'kv/dev/api', 'secret/data/*', 'secret/destroy/*', QUOTA].map(
    (path) => `path "${path}" {\n${ALL}\nmfa_methods = ["phone"] }`,
  ),
].join('\n');

describe('a change during an MFA dialog', () => {
  let server;
  let browser;
  let page;
  let enrolment;

  const write = (path, body) => must(server, 'POST', path, body);
  const read = async (path) => (await must(server, 'GET', path)).data;
  const login = async () => (await write('auth/userpass/login/ann', { password: 'p' })).auth;
  const open = (path) => page.goto(`${server.url}/ui/${path}`);
  const press = (name) => page.getByRole('button', { name, exact: true }).last().click();
  const see = (text) => page.getByText(text).first().waitFor();
  const type = (text) => page.locator('main').getByRole('textbox').first().fill(text);

  /** A code counts once, so each dialog gets a new key. */
  async function passMfa(meanwhile) {
    const input = await page.getByLabel(/^MFA code/).elementHandle();
    await meanwhile?.();
    await write('identity/mfa/method/totp/admin-destroy', enrolment);
    await input.fill(codeOf((await write('identity/mfa/method/totp/admin-generate', enrolment)).data.url));
    await press('Verify');
    await input.waitForElementState('hidden');
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await write('sys/mounts/kv', { type: 'kv' });
    await write('sys/auth/userpass', { type: 'userpass' });
    const { method_id } = (await write('identity/mfa/method/totp', { issuer: 'Coffer', method_name: 'phone' })).data;
    await write('sys/policies/acl/ann', { policy: POLICY });
    await write('auth/userpass/users/ann', { password: 'p', token_policies: 'ann' });
    const { client_token: token, entity_id } = await login();
    enrolment = { method_id, entity_id };
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, token);
  });
  after(() => Promise.all([browser?.close(), server?.stop()]));

  it('is kept by an edit in KV version 1', async () => {
    await write('kv/app', { A: '1', B: '1' });
    await open('secret/kv/app');
    await press(/Show the keys/);
    await passMfa();
    await press('Edit');
    await type('mine');
    await press('Save');
    await passMfa(() => write('kv/app', { A: '1', B: 'theirs' }));
    await passMfa();
    await see('The changes do not conflict.');
    await press('Save both');
    await passMfa();
    await see(/^Saved\.$/);
    assert.deepEqual(await read('kv/app'), { A: 'mine', B: 'theirs' });
  });

  it('stops an edit as JSON from bringing back a destroyed version', async () => {
    await write('secret/data/destroyed', { data: { LEAKED: '1' } });
    await open('secret/secret/destroyed');
    await press('Edit');
    await passMfa();
    await page.getByText('JSON (shows values)').click();
    await page.getByLabel('The secret as JSON').fill('{"LEAKED":"1","NEW":"2"}');
    await press('Save');
    await passMfa(() => write('secret/destroy/destroyed', { versions: [1] }));
    await passMfa();
    await see('someone else deleted this secret');
    assert.equal((await read('secret/metadata/destroyed')).current_version, 1);
    assert.doesNotMatch(await page.getByLabel('The secret as JSON').innerText(), /LEAKED/);
  });

  it('stops a new version from dropping undeleted keys', async () => {
    await write('secret/data/undeleted', { data: { KEPT: '1' } });
    await write('secret/delete/undeleted', { versions: [1] });
    await open('secret/secret/undeleted');
    await press(/new version/i);
    await type('NEW');
    await press('Add key');
    await type('value');
    await press('Save');
    await passMfa();
    await passMfa(() => write('secret/undelete/undeleted', { versions: [1] }));
    await passMfa();
    await see('That changed KEPT.');
    assert.deepEqual((await read('secret/data/undeleted')).data, { KEPT: '1' });
  });

  it('stops "Delete" from deleting another version than the one it names', async () => {
    await write('secret/data/newer', { data: { A: '1' } });
    await open('secret/secret/newer');
    await press(/^Delete( version 1)?$/);
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await passMfa(() => write('secret/data/newer', { data: { A: '2' } }));
    await see('Somebody else changed this secret');
    assert.deepEqual((await read('secret/data/newer')).data, { A: '2' });
  });

  it('stops "Destroy" from destroying the version of a recreated secret', async () => {
    await write('secret/data/recreated', { data: { A: '1' } });
    await open('secret/secret/recreated');
    for (const name of ['Destroy version 1', 'Destroy']) await press(name);
    await passMfa(async () => {
      await must(server, 'DELETE', 'secret/metadata/recreated');
      await write('secret/data/recreated', { data: { A: '2' } });
    });
    await see('Somebody else changed this secret');
    assert.deepEqual((await read('secret/data/recreated')).data, { A: '2' });
  });

  it("reaches a promotion's target, if it is of the source", async () => {
    await write('kv/dev/api', { NEW: 'old' });
    await write('kv/prod/api', { OWN: '1' });
    await open('secrets?folder=kv/');
    for (const name of ['Compare keys of api', 'Read Development']) await press(name);
    await passMfa();
    for (const name of ['Promote NEW to Production', 'Promote']) await press(name);
    await passMfa(() => write('kv/dev/api', { NEW: 'rotated' }));
    await see('Promoted 1 key');
    assert.deepEqual(await read('kv/prod/api'), { NEW: 'rotated', OWN: '1' });
  });

  it('does not block a form if it is only of a counter', async () => {
    await write(QUOTA, { max_leases: 1000 });
    await open('quotas');
    await see('Reading needs MFA');
    await press('Edit leases');
    await passMfa();
    await page.getByLabel('Maximum leases').fill('2000');
    await press('Save');
    // A read, and a write with its ETag, which leaves out the counter.
    for (let dialog = 0; dialog < 2; dialog++) await passMfa(login);
    await see(/^Saved/);
    assert.equal((await read(QUOTA)).max_leases, 2000);
  });
});

describe('a change between the last check of a form and its write', () => {
  let server;
  let browser;
  let page;
  const write = async (path, body) => (await must(server, 'POST', path, body))?.data;

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await write('sys/auth/userpass', { type: 'userpass' });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(() => Promise.all([browser?.close(), server?.stop()]));

  const accessor = async () => (await must(server, 'GET', 'sys/auth/userpass')).data.accessor;
  const FORMS = {
    'an MFA method': async () => {
      const { method_id: id } = await write('identity/mfa/method/totp', { issuer: 'first', method_name: 'phone' });
      return {
        screen: 'mfa',
        button: 'Edit method phone',
        edit: (dialog) => dialog.getByLabel('Issuer').fill('mine'),
        path: `identity/mfa/method/totp/${id}`,
        theirs: { issuer: 'theirs' },
      };
    },
    'a login enforcement': async () => {
      const ids = [];
      for (const name of ['first', 'mine', 'theirs'])
        ids.push((await write('identity/mfa/method/totp', { issuer: name, method_name: name })).method_id);
      const path = 'identity/mfa/login-enforcement/people';
      await write(path, { mfa_method_ids: [ids[0]], auth_method_accessors: [await accessor()] });
      return {
        screen: 'mfa',
        button: 'Edit enforcement people',
        edit: (dialog) => dialog.getByLabel('mine').check(),
        path,
        theirs: { mfa_method_ids: [ids[2]] },
      };
    },
    'an alias': async () => {
      const entity = await write('identity/entity', { name: 'ann' });
      const alias = { name: 'first', canonical_id: entity.id, mount_accessor: await accessor() };
      const { id } = await write('identity/entity-alias', alias);
      return {
        screen: `identity?entity=${entity.id}`,
        button: /^Edit alias/,
        edit: (dialog) => dialog.getByLabel('Alias name').fill('mine'),
        path: `identity/entity-alias/id/${id}`,
        theirs: { name: 'theirs' },
      };
    },
  };

  /** Lets somebody else write just before the page's next write to `path` arrives. */
  const beforeWrite = (path, theirs) =>
    page.route(`**/v1/${path}`, async (route) => {
      if (route.request().method() !== 'GET') await theirs();
      await route.continue();
    });
  const open = (screen, on = page) => on.goto(`${server.url}/ui/${screen}`);
  const press = (name, on = page) => on.getByRole('button', { name, exact: true }).last().click();

  async function pageWith(t, policy) {
    await write('sys/policies/acl/limited', { policy });
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['limited'] });
    const { page: limited } = await openPage(browser);
    t.after(() => limited.close());
    await signInByToken(limited, `${server.url}/ui/`, auth.client_token);
    return limited;
  }

  it('stops a merge of entities', async () => {
    const target = await write('identity/entity', { name: 'target' });
    const source = await write('identity/entity', { name: 'source' });
    await open(`identity?entity=${target.id}`);
    await press('Merge');
    await page.getByLabel('Entity to merge').fill('source');
    await page
      .getByRole('dialog')
      .getByRole('checkbox', { name: /source/ })
      .click();
    await beforeWrite('identity/entity/merge', () => write(`identity/entity/id/${source.id}`, { policies: 'theirs' }));
    await press('Merge entities');
    await page.getByText('Somebody else changed one of these entities').waitFor();
    assert.deepEqual((await must(server, 'GET', `identity/entity/id/${source.id}`)).data.policies, ['theirs']);
    await press('Cancel');
  });

  it('stops the creation of an MFA method with the same name', async () => {
    const path = 'identity/mfa/method/totp';
    await open('mfa');
    await press('New TOTP method');
    await page.getByLabel('Name').first().fill('taken');
    await page.getByLabel('Issuer').fill('mine');
    await beforeWrite(path, () => write(path, { method_name: 'taken', issuer: 'theirs' }));
    await press('Create');
    await page.getByText('already exists').waitFor();
    assert.equal((await must(server, 'GET', 'sys/mfa/method/totp/taken')).data.issuer, 'theirs');
    await press('Cancel');
  });

  it('cannot be noticed without read, so an edit is rejected', async (t) => {
    await write('identity/mfa/method/totp', { method_name: 'listed', issuer: 'kept' });
    const limited = await pageWith(t, 'path "identity/mfa/*" { capabilities = ["list", "update"] }');
    await open('mfa', limited);
    await press('Edit method listed', limited);
    await limited.getByLabel('Issuer').fill('mine');
    await press('Save', limited);
    await limited.getByText(/Without read on identity\/mfa\/method\/totp/).waitFor();
    assert.equal((await must(server, 'GET', 'sys/mfa/method/totp/listed')).data.issuer, 'kept');
  });

  it('cannot be noticed without read, so a creation names what it replaces, and asks', async (t) => {
    const path = 'sys/quotas/lease-count/unseen';
    await write(path, { max_leases: 1000 });
    const limited = await pageWith(t, 'path "sys/quotas/*" { capabilities = ["list", "create", "update"] }');
    await open('quotas', limited);
    await limited.getByRole('button', { name: /^New lease/ }).click();
    await limited.getByLabel('Name').fill('unseen');
    await limited.getByLabel('Maximum leases').fill('2000');
    await limited
      .getByRole('dialog')
      .getByRole('button', { name: /^(Create|Save)$/ })
      .click();
    await limited.getByText(/this replaces .*Maximum leases/).waitFor();
    assert.equal((await must(server, 'GET', path)).data.max_leases, 1000);
    await press('Replace unseen', limited);
    await limited.getByText(/^Saved/).waitFor();
    assert.equal((await must(server, 'GET', path)).data.max_leases, 2000);
  });

  const read = async (path) => (await must(server, 'GET', path)).data;
  const confirm = (name) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  const seeConflict = () => page.getByText('Somebody else changed').first().waitFor();

  it('is kept in the members of a group', async () => {
    const ids = [];
    for (const name of ['bob', 'cid', 'dan']) ids.push((await write('identity/entity', { name })).id);
    const { id } = await write('identity/group', { name: 'admins', member_entity_ids: ids });
    const path = `identity/group/id/${id}`;
    await open(`identity?group=${id}`);
    await press(/^Remove.*bob/);
    await beforeNextWrite(page, () => write(path, { member_entity_ids: [ids[0], ids[2]] }));
    await confirm('Remove');
    await page.getByText('Removed bob from admins').waitFor();
    assert.deepEqual((await read(path)).member_entity_ids, [ids[2]]);
  });

  /** Each leaves an object at `path`, which `theirs` changes. */
  const REMOVALS = {
    'a secret in KV version 1': async () => {
      await write('sys/mounts/old', { type: 'kv' });
      await write('old/app', { A: '1' });
      const buttons = ['Destroy the secret', 'Destroy'];
      return { screen: 'secret/old/app', buttons, path: 'old/app', theirs: { A: '1', B: '2' } };
    },
    'a secret in KV version 2': async () => {
      await write('secret/data/app', { data: { A: '1' } });
      const buttons = ['Destroy the secret', 'Destroy'];
      return { screen: 'secret/secret/app', buttons, path: 'secret/data/app', theirs: { data: { B: '2' } } };
    },
    'a policy': async () => {
      const path = 'sys/policies/acl/unused';
      await write(path, { policy: 'path "a" { capabilities = ["read"] }' });
      const theirs = { policy: 'path "a" { capabilities = ["deny"] }' };
      return { screen: 'policies/unused', buttons: ['Delete', 'Delete'], path, theirs };
    },
    'a group': async () => {
      const { id } = await write('identity/group', { name: 'unused' });
      const [path, theirs] = [`identity/group/id/${id}`, { policies: ['theirs'] }];
      return { screen: `identity?group=${id}`, buttons: [/^Delete/, 'Delete group'], path, theirs };
    },
  };

  for (const [name, prepare] of Object.entries(REMOVALS))
    it(`stops the removal of ${name}, until the user has seen it`, async () => {
      const { screen, buttons, path, theirs } = await prepare();
      await open(screen);
      await press(buttons[0]);
      await page.waitForLoadState('networkidle');
      let changes = 0;
      await page.route('**/ui/v1/**', async (route) => {
        if (route.request().method() === 'DELETE' && changes++ === 0) await write(path, theirs);
        await route.fallback();
      });
      await confirm(buttons[1]);
      await seeConflict();
      assert.partialDeepStrictEqual(await read(path), theirs);
      await confirm('Cancel');
      await open(screen);
      await press(buttons[0]);
      await confirm(buttons[1]);
      await page.getByText(/^(Destroyed|Deleted) /).waitFor();
    });

  it('stops the enabling of an entity', async () => {
    const { id } = await write('identity/entity', { name: 'blocked', disabled: true });
    const path = `identity/entity/id/${id}`;
    await open(`identity?entity=${id}`);
    await press(/^Enable/);
    await beforeNextWrite(page, () => write(path, { policies: ['admin'] }));
    await confirm('Enable entity');
    await seeConflict();
    assert.equal((await read(path)).disabled, true);
  });

  it('stops "Undelete" from undeleting the version of a recreated secret', async () => {
    const createDeleted = async () => {
      await write('secret/data/twice', { data: { A: '1' } });
      await write('secret/delete/twice', { versions: [1] });
    };
    await createDeleted();
    await open('secret/secret/twice');
    await page.getByRole('button', { name: 'Undelete version 1' }).waitFor();
    await must(server, 'DELETE', 'secret/metadata/twice');
    await createDeleted();
    await press('Undelete version 1');
    await seeConflict();
    assert.notEqual((await read('secret/metadata/twice')).versions[1].deletion_time, '');
  });

  it('stops "Disable older versions" from allowing disabled ones, and shows the change', async () => {
    await write('sys/mounts/transit', { type: 'transit' });
    await write('transit/keys/key', {});
    for (let rotation = 0; rotation < 3; rotation++) await write('transit/keys/key/rotate', {});
    await open('engine/transit/?name=key');
    await press('Disable older versions, before 2');
    await write('transit/keys/key/config', { min_decryption_version: 4 });
    await confirm('Allow');
    await seeConflict();
    assert.equal((await read('transit/keys/key')).min_decryption_version, 4);
    await confirm('Cancel');
    await press('Allow this version and newer, 3');
    await confirm('Allow');
    await page.getByText('Allowed version 3 and newer.').waitFor();
  });

  for (const [name, prepare] of Object.entries(FORMS))
    it(`is kept in ${name}`, async () => {
      const { screen, button, edit, path, theirs } = await prepare();
      await page.goto(`${server.url}/ui/${screen}`);
      await page.getByRole('button', { name: button }).click();
      const dialog = page.getByRole('dialog');
      await edit(dialog);
      await page.route(`**/v1/${path}`, async (route) => {
        if (route.request().method() === 'POST') await write(path, theirs);
        await route.continue();
      });
      await dialog.getByRole('button', { name: 'Save', exact: true }).click();
      await dialog.getByText('Somebody else changed').waitFor();
      assert.partialDeepStrictEqual((await must(server, 'GET', path)).data, theirs);
      await dialog.getByRole('button', { name: 'Cancel' }).click();
    });
});
