/** Entities, groups and MFA in the web UI: each everyday task by mouse and by keyboard, then what can go wrong. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { HANDS, testedHands } from './hands.mjs';
import { assertNowhere, signIn, signInByToken } from './person.mjs';

const MARKUP = '<img src=x onerror=alert(1)>';
const TOTP = 'identity/mfa/method/totp';
const POLICIES = {
  admin: `path "identity/entity*" { capabilities = ["read", "update", "delete", "list"] }
    path "identity/group*" { capabilities = ["read", "update", "delete", "list"] }
    path "identity/mfa/*" { capabilities = ["read", "update", "delete", "list"] }
    path "sys/incidents/report" { capabilities = ["update", "sudo"] }
    path "sys/auth" { capabilities = ["read"] }`,
  viewer: `path "identity/entity/id" { capabilities = ["list"] }
    path "identity/entity/id/+" { capabilities = ["read"] }`,
};

let server;
let browser;
let accessor;

const api = async (method, path, body) => (await must(server, method, path, body))?.data;
const create = async (kind, body) => (await api('POST', `identity/${kind}`, body)).id;
const read = (kind, id) => api('GET', `identity/${kind}/id/${id}`);
const statusOf = async (path, token = server.token) => (await call(server.url, 'GET', path, { token })).status;
const methodNamed = async (name) =>
  Object.values((await api('GET', 'identity/mfa/method?list=true')).key_info).find((one) => one.name === name);

async function logIn(name) {
  await api('POST', `auth/userpass/users/${name}`, { password: 'secret' });
  return (await must(server, 'POST', `auth/userpass/login/${name}`, { password: 'secret' })).auth;
}

/** A user at a page. Each step waits for its control, which appears once the token's capabilities are known. */
function userAt(page, hands) {
  const hand = hands(page);
  const dialog = page.getByRole('dialog').last();
  const front = async () => ((await dialog.isVisible()) ? dialog : page);
  const role = async (kind, name) => (await front()).getByRole(kind, { name, exact: true }).first();
  const press = async (name, kind = 'button') => {
    await (await role(kind, name)).and(page.locator(':not(:disabled)')).waitFor();
    await hand.press(name);
  };
  const type = async (label, text) => {
    await (await role(label.startsWith('Search') ? 'searchbox' : 'textbox', label)).waitFor();
    await hand.type(label, text);
  };
  return {
    page,
    hand,
    press,
    type,
    go: (at) => page.goto(`${server.url}/ui/${at}`),
    select: async (label, option) => {
      await (await role('combobox', label)).waitFor();
      await hand.select(label, option);
    },
    pick: async (label, name, shown = name) => {
      await type(label, name);
      await press(shown, 'checkbox');
    },
    /** Submits the dialog, and waits until it has closed. */
    submit: async (action) => {
      await press(action);
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    },
    sees: (section, row) =>
      page.getByRole('region', { name: section, exact: true }).getByRole('row', { name: row }).waitFor(),
    alert: (text) => page.getByRole('dialog').getByRole('alert').filter({ hasText: text }).waitFor(),
  };
}

/** `own` is unique to the run of a task. */
const TASKS = {
  'pages through entities, and finds one by its alias': async ({ page, go, press, type }) => {
    await go('identity');
    await type('Search entities', 'crowd');
    await page.getByRole('link', { name: 'crowd-34' }).waitFor();
    await page.locator('[aria-busy=true]').waitFor({ state: 'detached' });
    await press('Next');
    await page.getByRole('link', { name: 'crowd-39' }).waitFor();
    assert.deepEqual(
      await page.getByRole('rowheader').allTextContents(),
      [35, 36, 37, 38, 39].map((n) => `crowd-${n}`),
    );
    await type('Search entities', 'NEEDLE');
    await page.locator('[aria-busy=true]').waitFor({ state: 'detached' });
    await press('crowd-12', 'link');
    await page.getByRole('heading', { name: 'crowd-12' }).waitFor();
  },
  'creates an entity with markup in its name, gives it an alias, and edits it': async (user, own) => {
    const { page, go, press, type, select, submit } = user;
    await go('identity');
    await press('New entity');
    await type('Name', own + MARKUP);
    await press('Add a key');
    await type('Key 1', 'team');
    await type('Value 1', MARKUP);
    await submit('Create');
    await page.getByRole('heading', { name: own + MARKUP }).waitFor();
    await press('Add an alias');
    await type('Alias name', own);
    await select('Auth method', 'auth/userpass/');
    await submit('Add');
    await press('Edit');
    await type('Policies', 'a, b');
    await submit('Save');
    const { name, metadata, policies } = await read('entity', (await logIn(own)).entity_id);
    assert.deepEqual([name, metadata, policies], [own + MARKUP, { team: MARKUP }, ['a', 'b']]);
    assert.equal(await page.locator('main img').count(), 0);
  },
  'creates a group with a member and a parent, traces a policy, and removes the member': async (user, own) => {
    const { go, hand, page, press, type, pick, submit, sees } = user;
    const id = await create('entity', { name: `${own}-ann` });
    await create('group', { name: `${own}-staff`, policies: 'wiki' });
    await go('identity');
    await page.getByRole('radio', { name: 'Groups' }).waitFor();
    await hand.choose('Entities or groups', 'Groups');
    await press('New group');
    await type('Name', own);
    await submit('Create');
    await press('Add members');
    await pick('Entities', `${own}-ann`);
    await submit('Add');
    await press('Add to a group');
    await pick('Internal group', `${own}-staff`);
    await submit('Add');
    assert.equal((await read('entity', id)).inherited_group_ids.length, 1);
    await press(`${own}-ann`, 'link');
    await sees('Groups', `${own}-staff Inherited through ${own}`);
    await sees('Effective policies', `wiki group ${own}-staff`);
    await press(`Remove from ${own}`);
    await submit('Remove');
    assert.deepEqual((await read('entity', id)).group_ids, []);
  },
  'maps an external group to an auth method, and deletes it': async ({ go, press, type, select, submit }, own) => {
    await go('identity?list=groups');
    await press('New group');
    await type('Name', own);
    await select('Type', 'External: an auth method reports them at login');
    await submit('Create');
    await press('Add an alias');
    await type('Alias name', 'ops');
    await select('Auth method', 'auth/userpass/');
    await submit('Add');
    const { type: kind, alias } = await api('GET', `identity/group/name/${own}`);
    assert.deepEqual([kind, alias.name, alias.mount_accessor], ['external', 'ops', accessor]);
    await press('Delete');
    await submit('Delete group');
    assert.equal(await statusOf(`identity/group/name/${own}`), 404);
  },
  'merges two entities, and chooses the alias to keep': async ({ page, go, press, pick, select, submit }, own) => {
    const [target, source] = [(await logIn(`a-${own}`)).entity_id, (await logIn(`b-${own}`)).entity_id];
    await create('entity', { id: source, name: own, policies: 'legacy' });
    await go(`identity?entity=${target}`);
    await press('Merge');
    await pick('Entity to merge', own, `${own} (b-${own})`);
    await page.getByText('Policies that are not carried over: legacy').waitFor();
    await select('Alias to keep at auth/userpass/', `b-${own}`);
    await submit('Merge entities');
    const { aliases, merged_entity_ids: merged } = await read('entity', target);
    assert.deepEqual([aliases.map(({ name }) => name), merged], [[`b-${own}`], [source]]);
  },
  'disables an entity, enables it again, and goes on to incident response': async (
    { page, go, press, submit },
    own,
  ) => {
    const { entity_id: id, client_token: token } = await logIn(own);
    await go(`identity?entity=${id}`);
    await press('Disable');
    await submit('Disable entity');
    assert.equal(await statusOf('auth/token/lookup-self', token), 403);
    await press('Enable');
    await submit('Enable entity');
    assert.equal(await statusOf('auth/token/lookup-self', token), 200);
    await press('Investigate', 'link');
    await page.waitForURL(`**/incident?entity=${id}&namespace=root`);
    assert.equal(await page.getByRole('textbox', { name: 'Entity ID' }).inputValue(), id);
  },
  'creates a TOTP method, and requires it of a group': async ({ go, press, type, pick, submit, sees }, own) => {
    await create('group', { name: `${own}-team`, member_entity_ids: [(await logIn(own)).entity_id] });
    await go('mfa');
    await press('New TOTP method');
    await type('Name', own);
    await type('Issuer', 'Example');
    await submit('Create');
    await press('New login enforcement');
    await type('Name', own);
    await press(own, 'checkbox');
    await pick('Groups', `${own}-team`);
    await submit('Create');
    await sees('Login enforcements', `Groups: ${own}-team`);
    assert.equal((await logIn(own)).mfa_requirement.mfa_constraints[own].any[0].name, own);
    const method = await methodNamed(own);
    await press(`Delete enforcement ${own}`);
    await submit('Delete enforcement');
    await press(`Delete method ${own}`);
    await submit('Delete method');
    assert.ok((await logIn(own)).client_token);
    assert.equal(await statusOf(`identity/mfa/method/${method.id}`), 404);
  },
  'enrolls an entity in TOTP, and resets it': async ({ page, go, press, submit, sees }, own) => {
    const id = await create('entity', { name: own });
    const { method_id: method } = await api('POST', TOTP, { method_name: own, issuer: 'Example' });
    await api('POST', `identity/mfa/login-enforcement/${own}`, { mfa_method_ids: method, identity_entity_ids: id });
    const enrolled = async () => (await api('GET', `identity/entity/id/${id}/access`)).enrolled_mfa_method_ids;
    await go(`identity?entity=${id}`);
    await press(`Enroll in ${own}`);
    await submit('Generate secret');
    await sees('MFA', `${own} Enrolled ${own} (this entity)`);
    assert.deepEqual(await enrolled(), [method]);
    await assertNowhere(page, 'otpauth://');
    await press('Reveal the otpauth URL');
    await page.getByText('otpauth://totp/Example').waitFor();
    await press(`Reset ${own}`);
    await submit('Delete secret');
    assert.deepEqual(await enrolled(), []);
  },
};

describe('identity and MFA in the web UI', () => {
  let page;
  let complaints;
  let user;

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    for (const [name, policy] of Object.entries(POLICIES)) await api('POST', `sys/policies/acl/${name}`, { policy });
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    ({ accessor } = await api('GET', 'sys/auth/userpass'));
    await api('POST', 'auth/userpass/users/admin', { password: 'secret', token_policies: 'admin' });
    const crowd = [];
    for (let n = 10; n < 40; n++) crowd.push(await create('entity', { name: `crowd-${n}` }));
    await create('entity-alias', { name: 'a-needle', canonical_id: crowd[2], mount_accessor: accessor });
    ({ page, complaints } = await openPage(browser));
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await api('POST', 'sys/auth/userpass/tune', { listing_visibility: 'unauth' });
    await signIn(page, `${server.url}/ui/`, 'admin', 'secret');
    user = userAt(page, HANDS.mouse);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  for (const [at, [name, task]] of Object.entries(TASKS).entries())
    for (const [device, hands] of testedHands(at % 2 === 0 ? 'mouse' : 'keyboard'))
      it(`${device}: ${name}`, () => task(userAt(page, hands), `${device}${at}`));

  it('keeps what was typed after a rejected save, a conflict and an expired session', async () => {
    const id = await create('entity', { name: 'shared', policies: 'old' });
    await user.go(`identity?entity=${id}`);
    await user.press('Edit');
    await user.type('Policies', 'mine, root');
    await user.press('Save');
    await user.alert('policies cannot contain root');
    assert.equal(await page.getByLabel('Policies', { exact: true }).inputValue(), 'mine, root');
    await user.type('Policies', 'mine');
    await create('entity', { id, name: 'renamed', policies: 'theirs' });
    await user.press('Save');
    await user.alert(/changed name, policies .*policies is now "theirs"/);
    assert.deepEqual((await read('entity', id)).policies, ['theirs']);
    await api('POST', 'sys/leases/revoke-prefix/auth/userpass/login/admin', { sync: true });
    // A background request may notice the end of the session first, and hide the form.
    await page.locator('dialog form').evaluate((form) => form.requestSubmit());
    await page.getByRole('textbox', { name: 'Password' }).fill('secret');
    await page.getByRole('textbox', { name: 'Username' }).fill('admin');
    await user.press('Sign in');
    await page.getByRole('dialog').waitFor();
    await user.submit('Save');
    const { name, policies } = await read('entity', id);
    assert.deepEqual([name, policies], ['renamed', ['mine']]);
  });

  it('creates nothing over an existing entity or alias', async () => {
    await user.go('identity');
    await user.press('New entity');
    await user.type('Name', 'CROWD-10');
    await user.press('Create');
    await user.alert('already exists');
    await user.type('Name', 'newcomer');
    await user.submit('Create');
    await user.press('Add an alias');
    await user.type('Alias name', 'a-needle');
    await user.select('Auth method', 'auth/userpass/');
    await user.press('Add');
    await user.alert('already exists');
    assert.equal((await api('GET', 'identity/entity/name/crowd-12')).aliases.length, 1);
  });

  it('keeps a member that somebody else added meanwhile', async () => {
    const [id, theirs] = [await create('group', { name: 'busy' }), await create('entity', { name: 'theirs' })];
    await user.go(`identity?group=${id}`);
    await user.press('Add members');
    await user.pick('Entities', 'crowd-11');
    await api('POST', `identity/group/id/${id}`, { member_entity_ids: [theirs] });
    await user.submit('Add');
    assert.equal((await read('group', id)).member_entity_ids.length, 2);
  });

  it('edits each type of MFA method without resetting its other settings', async () => {
    const properties = 'use_base64_key=a2V5\ntoken=t\nidp_url=https://ping.invalid\norg_alias=example\n';
    const methods = [
      ['totp', { issuer: 'Example', period: 60, digits: 8, algorithm: 'SHA256', skew: 0, qr_size: 0 }, {}],
      [
        'duo',
        { api_hostname: 'duo.invalid', integration_key: 'i', secret_key: 's', push_info: 'a=b', use_passcode: true },
        { 'Integration key': 'i', 'Secret key': 's' },
      ],
      ['okta', { org_name: 'example', base_url: 'okta.invalid', api_token: 't' }, { 'API token': 't' }],
      ['pingid', { settings_file_base64: btoa(properties) }, { 'Properties file in base64': btoa(properties) }],
    ];
    for (const [type, body] of methods)
      await api('POST', `identity/mfa/method/${type}`, { ...body, method_name: type });
    await user.go('mfa');
    for (const [type, , credentials] of methods) {
      const stored = await methodNamed(type);
      await user.press(`Edit method ${type}`);
      for (const [label, text] of Object.entries({ Name: type + MARKUP, ...credentials }))
        await page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
      await user.submit('Save');
      assert.deepEqual(await methodNamed(type + MARKUP), { ...stored, name: type + MARKUP });
    }
    assert.equal(await page.locator('main img').count(), 0);
  });

  it('reports a conflict between two editors of an enforcement', async () => {
    const path = 'identity/mfa/login-enforcement/shared';
    const { method_id: method } = await api('POST', TOTP, { issuer: 'Example' });
    await api('POST', path, { mfa_method_ids: method, identity_entity_ids: await create('entity', {}) });
    await user.go('mfa');
    await user.press('Edit enforcement shared');
    await user.pick('Entities', 'crowd-13');
    const group = await create('group', {});
    await api('POST', path, { mfa_method_ids: method, identity_group_ids: group });
    await user.press('Save');
    await user.alert('changed identity_group_ids');
    await user.submit('Save');
    const stored = await api('GET', path);
    assert.deepEqual([stored.identity_group_ids, stored.identity_entity_ids.length], [[group], 2]);
  });

  it('does not report a change that waits for approval as done', async () => {
    const id = await create('entity', { name: 'guarded' });
    await api('POST', 'sys/policies/acl/admin', {
      policy: `${POLICIES.admin}
        path "identity/entity/id/${id}" {
          capabilities = ["read", "update"]
          control_group = {
            factor "managers" {
              controlled_capabilities = ["update"]
              identity {
                group_names = ["managers"]
                approvals = 1
              }
            }
          }
        }`,
    });
    await user.go(`identity?entity=${id}`);
    await user.press('Disable');
    await user.press('Disable entity');
    await user.press('Request approval');
    await user.press('Close');
    await user.alert('has not run yet');
    assert.equal((await read('entity', id)).disabled, false);
  });

  it('offers a narrow token no action, and sends no request that is denied', async () => {
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['viewer'] });
    const { page: narrow } = await openPage(browser);
    narrow.setDefaultTimeout(60_000);
    await signInByToken(narrow, `${server.url}/ui/identity`, auth.client_token);
    const denied = [];
    narrow.on('response', (response) => response.status() === 403 && denied.push(response.url()));
    const actions = () => narrow.getByRole('main').getByRole('button').allTextContents();
    await narrow.getByRole('link', { name: 'crowd-12' }).click();
    await narrow.getByRole('rowheader', { name: 'a-needle' }).waitFor();
    await eventually('the notes', async () => (await narrow.getByText('This needs the').count()) === 5);
    assert.deepEqual(await actions(), []);
    await narrow.goto(`${server.url}/ui/mfa`);
    await eventually('the notes', async () => (await narrow.getByText('This needs the').count()) === 2);
    assert.deepEqual([await actions(), denied], [[], []]);
  });

  it("serves a user of the root through a namespace's group", async () => {
    const [auth, id] = [await logIn('visitor'), await create('group', { name: 'visitors' })];
    await api('POST', 'sys/namespaces/tenant', {});
    await api('POST', 'tenant/sys/policies/acl/admin', { policy: POLICIES.admin });
    const group = await api('POST', 'tenant/identity/group', {
      name: 'hosts',
      policies: ['admin'],
      member_entity_ids: [auth.entity_id],
    });
    const { page: own } = await openPage(browser);
    own.setDefaultTimeout(120_000);
    await signInByToken(own, `${server.url}/ui/`, auth.client_token);
    await own.getByRole('button', { name: 'Namespace root' }).click();
    await own.getByRole('button', { name: 'tenant', exact: true }).click();
    await own.getByRole('button', { name: 'Namespace tenant' }).waitFor();
    await own.goto(`${server.url}/ui/identity?group=${group.id}&namespace=tenant`);
    await own.getByRole('button', { name: 'Add subgroups' }).click();
    await own.getByLabel('IDs from a parent namespace').fill(id);
    await own.getByRole('button', { name: 'Add', exact: true }).click();
    await own.getByRole('rowheader', { name: 'root/visitors' }).waitFor();
    await own.goto(`${server.url}/ui/why?path=sys/auth&namespace=tenant`);
    await own.getByText(/through its group .?hosts/).waitFor();
  });

  it('caused no error in the browser', () => assert.deepEqual(complaints, []));
});
