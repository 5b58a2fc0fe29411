/** Sets up and runs a KV rotation in the web UI, in a namespace and with ordinary tokens. The tests build on each other. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { RotatorMock, SIGNING_SECRET } from '../../apps/server/src/rotation/rotator-mock.fixture.ts';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { assertNowhere, beforeNextWrite, signInByToken } from './person.mjs';
import { faultsOnPhone } from './walk/layout.mjs';
import { watchRequests } from './walk/requests.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const PICTURES = process.env.COFFER_PICTURES;
/** These names would become markup, or end a URL's path, if the UI did not treat them as text. */
const NAME = 'shop/<i>mail #1?';
const KEY = '<img src=x>KEY';
const PATH = `kv/${NAME}`;
const IN_URL = NAME.split('/').map(encodeURIComponent).join('/');
const ROTATION = `sys/secrets/rotations/kv/${IN_URL}`;
const SECRET_PAGE = `secret/kv/${IN_URL}?namespace=team`;
const TAB = `${SECRET_PAGE}#rotation`;

const rule = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const ON_SECRETS = rule('kv/*', 'read', 'list', 'update', 'delete');
const ON_ROTATIONS = rule('sys/secrets/*', 'create', 'read', 'update', 'delete', 'list', 'sudo');

describe('KV rotations in the web UI', () => {
  let server, browser, endpoint, lead, page, complaints;

  const api = (method, path, body, token = server.token) =>
    must({ url: server.url, token }, method, `team/${path}`, body);
  const stored = async () => (await api('GET', ROTATION)).data;
  const see = (text, within = page) => within.getByText(text).first().waitFor();
  const dialog = () => page.getByRole('dialog').last();
  const field = (label) => page.getByLabel(label, { exact: true });
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).last().click();
  const actions = () => page.getByRole('group', { name: 'Rotation actions' }).getByRole('button');
  const ask = (verb) => actions().getByText(verb, { exact: true }).click();

  async function submit(name) {
    await press(name, dialog());
    await page.locator('dialog[open]').first().waitFor({ state: 'detached' });
  }

  async function open(token, at) {
    await page?.context().close();
    assert.deepEqual(complaints ?? [], []);
    ({ page, complaints } = await openPage(browser));
    await page.addInitScript(watchRequests);
    await signInByToken(page, `${server.url}/ui/${at}`, token);
  }

  async function user(name, policy) {
    await api('POST', `sys/policies/acl/${name}`, { policy });
    await api('POST', `auth/userpass/users/${name}`, { password: 'password', token_policies: [name] });
    return (await api('POST', `auth/userpass/login/${name}`, { password: 'password' })).auth;
  }

  async function requestApproval(button = 'Request approval') {
    await press(button);
    await see('Your request');
  }

  async function approveAndRun(button = 'Run') {
    const [accessor] = (await api('GET', 'sys/control-group/requests?list=true')).data.keys;
    await api('POST', 'sys/control-group/authorize', { accessor }, lead.client_token);
    await submit(button);
  }

  /** Saves, and expects an error at a field that keeps its input. */
  async function assertRejected(label, message) {
    const typed = await field(label).inputValue();
    await press('Save', dialog());
    await see(message, page.locator('.field', { has: field(label) }).getByRole('alert'));
    assert.equal(await field(label).getAttribute('aria-invalid'), 'true');
    assert.equal(await field(label).inputValue(), typed);
  }

  async function checkLooks(name) {
    assert.equal(await page.locator('main :is(img, i)').count(), 0, 'a name has become markup');
    assert.deepEqual(await faultsOnPhone(page), []);
    for (const width of [375, 1366]) {
      await page.setViewportSize({ width, height: 900 });
      if (PICTURES) await page.screenshot({ path: join(PICTURES, `rotation-${name}-${width}.png`), fullPage: true });
    }
    assert.deepEqual(await page.evaluate(`${AXE}; axe.run().then((all) => all.violations.map(({ id }) => id))`), []);
  }

  before(async () => {
    browser = await openChromium();
    endpoint = await RotatorMock.start();
    server = await startDevServer();
    await must(server, 'POST', 'sys/namespaces/team', {});
    await must(server, 'POST', 'sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
    await api('POST', 'sys/mounts/kv', { type: 'kv-v2' });
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    await api('POST', `kv/data/${IN_URL}`, { data: { [KEY]: 'first', HOST: 'mail.example.com' } });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    endpoint?.close();
  });

  it('sets a rotation, with each error at its field, and shows the signing secret once', async () => {
    await open((await user('ann', ON_SECRETS + ON_ROTATIONS)).client_token, SECRET_PAGE);
    await page.getByRole('radio', { name: 'Rotation' }).click();
    await see('This secret has no rotation');
    assert.deepEqual(await actions().allInnerTexts(), ['Set rotation']);
    await ask('Set rotation');
    await press(`Choose ${KEY}`);
    await field('URL').fill(endpoint.url);
    await field('Period').fill('monthly');
    await assertRejected('Period', /Period/);
    await field('Period').fill('720h');
    await assertRejected('URL', /private address.*Allowed private addresses/);
    await field('Allowed private addresses').fill('127.0.0.1');
    await field('Overlap').fill('721h');
    await assertRejected('Overlap', /longer than the period/);
    await checkLooks('form');
    await field('Overlap').fill('');
    await submit('Save');
    const { keys, period, overlap } = await stored();
    assert.deepEqual([keys, period, overlap], [[KEY], 720 * 3600, 24 * 3600]);
    await see('ann (userpass)', page.getByRole('definition'));

    await page.getByRole('radio', { name: 'Details' }).click();
    const notice = page.getByRole('region', { name: /^The signing secret of/ });
    await press('Reveal signing secret', notice);
    endpoint.secret = await notice.getByText(/^whsec_/).innerText();
    await press('I have saved it');
    await assertNowhere(page, endpoint.secret);
  });

  it('rotates, revokes and dismisses', async () => {
    await page.getByRole('radio', { name: 'Rotation' }).click();
    for (const version of [2, 3]) {
      await ask('Rotate now');
      await see(/stay valid for 24h/, dialog());
      await submit('Rotate');
      await see(`Version ${version} has the new values`);
    }
    const [former, current] = endpoint.ids;
    await see(current, page.getByRole('definition'));
    await see(former, page.getByRole('table'));
    await assertNowhere(page, 'canary');
    await checkLooks('tab');

    await ask('Revoke former values');
    await see(/no ID/, dialog());
    await press('Revoke', dialog());
    await see(/Not all former values were revoked/, dialog());
    await see('Not revoked', page.getByRole('table'));
    await press('Cancel', dialog());
    assert.deepEqual(endpoint.ids, [current]);
    await ask('Dismiss');
    await see(/Replaced by version 2/, dialog());
    await submit('Dismiss');
    assert.deepEqual((await stored()).former_values, []);
    assert.deepEqual(await actions().allInnerTexts(), ['Rotate now', 'Edit rotation', 'Take over', 'Unset']);
  });

  it('names the rotation as an author, and as a dependent', async () => {
    await page.getByRole('radio', { name: 'Details' }).click();
    await see(/by rotation$/, page.getByRole('table').last());
    await open(server.token, SECRET_PAGE);
    await press('Delete version 3');
    await see(/makes the rotations of secrets fail/, dialog());
    await see(PATH, dialog().locator('.dependents'));
    await checkLooks('dependents');
    await press('Cancel', dialog());
    await press('Move');
    await field('New path').fill('kv/moved');
    await press('Review');
    await see(/moves rotations with their secrets/, dialog());
  });

  it('needs the signing secret for a new URL, and keeps a concurrent change', async () => {
    await open(server.token, TAB);
    await ask('Edit rotation');
    await field('URL').fill(`${endpoint.url}/v2`);
    await assertRejected('Signing secret', /needs a signing secret/);
    await field('URL').fill(endpoint.url);
    await field('Period').fill('48h');
    await beforeNextWrite(page, () => api('POST', ROTATION, { overlap: '1h' }));
    await press('Save', dialog());
    await see('Somebody else changed "Overlap"');
    assert.equal((await stored()).period, 720 * 3600);
    await submit('Save');
    const { period, overlap, owner } = await stored();
    assert.deepEqual([period, overlap, owner.client_name], [48 * 3600, 3600, 'ann (userpass)']);
  });

  it('shows a failure, and leads to it from its condition', async () => {
    endpoint.fail('test');
    await ask('Rotate now');
    await press('Rotate', dialog());
    await see(/500/, dialog().getByRole('alert'));
    await press('Cancel', dialog());
    await see('Failing', page.getByRole('definition'));
    await eventually('the condition holds', async () =>
      JSON.stringify(await api('GET', 'sys/conditions')).includes('secret-rotation-failing'),
    );
    await page.goto(`${server.url}/ui/?namespace=team`);
    await page.getByRole('link', { name: 'View rotations' }).first().click();
    await page.getByRole('heading', { name: 'Secret rotations' }).waitFor();
    await page.getByRole('link', { name: 'Secrets', exact: true }).click();
    await page.getByRole('link', { name: 'Rotations', exact: true }).click();
    await see('Failing', page.getByRole('row').filter({ hasText: PATH }));
    await checkLooks('list');
    await page.getByRole('link', { name: PATH }).click();
    endpoint.fail();
    await ask('Rotate now');
    await submit('Rotate');
    await see('Active', page.getByRole('definition'));
  });

  it('offers a token only what it may do', async () => {
    await open((await user('reader', ON_SECRETS + rule('sys/secrets/*', 'read', 'update'))).client_token, TAB);
    await see('Active', page.getByRole('definition'));
    assert.deepEqual(await actions().allInnerTexts(), []);

    await open((await user('blind', ON_SECRETS + rule('sys/secrets/rotations/*', 'update', 'sudo'))).client_token, TAB);
    await see(/needs the read capability/);
    assert.deepEqual(await actions().allInnerTexts(), ['Set rotation']);
    await ask('Set rotation');
    await field('Overlap').fill('2h');
    await press('Save', dialog());
    await see(/this replaces "Overlap",/);
    await submit('Replace unseen');
    const { keys, overlap } = await stored();
    assert.deepEqual([keys, overlap], [[KEY], 2 * 3600]);

    // This token does not see the mount, and so has no page of the secret.
    await open((await user('operator', ON_ROTATIONS)).client_token, '?namespace=team');
    await page.getByRole('button', { name: /^Search or run/ }).click();
    await page.getByRole('option', { name: 'Secret rotations' }).click();
    await page.getByRole('link', { name: PATH }).click();
    await see('Active', page.getByRole('definition'));
    assert.deepEqual(await actions().allInnerTexts(), ['Rotate now', 'Revoke former values', 'Unset']);
  });

  it('takes over from an owner who has left, but not an endpoint that the user has not seen', async () => {
    await open(server.token, 'access/remove?name=ann&namespace=team');
    await see(PATH, page.getByRole('row').filter({ hasText: 'Secret rotation' }));
    await checkLooks('offboarding');
    await api('POST', `identity/entity/id/${(await stored()).owner.entity_id}`, { disabled: true });
    await open((await user('bob', ON_SECRETS + ON_ROTATIONS)).client_token, TAB);
    await see('Paused', page.getByRole('definition'));
    await ask('Take over');
    await see(endpoint.url, dialog());
    await submit('Take over');
    await see('bob (userpass)', page.getByRole('definition'));

    await ask('Take over');
    endpoint.secret = SIGNING_SECRET;
    await api('POST', ROTATION, { url: `${endpoint.url}/v2`, secret: SIGNING_SECRET, moved_from: endpoint.url });
    await press('Take over', dialog());
    await see('Somebody else changed', dialog());
    assert.notEqual((await stored()).owner.client_name, 'bob (userpass)');
  });

  it("holds a change for the approval that the secret's writes need", async () => {
    lead = await user('lead', rule('sys/control-group/authorize', 'update'));
    await api('POST', 'identity/group', { name: 'leads', member_entity_ids: [lead.entity_id] });
    const held = `path "kv/data/*" {
      capabilities = ["read", "update"]
      control_group = {
        factor "leads" {
          controlled_capabilities = ["update"]
          identity { group_names = ["leads"], approvals = 1 }
        }
      }
    }`;
    await open((await user('held', ON_ROTATIONS + held)).client_token, TAB);
    await ask('Edit rotation');
    await field('Period').fill('96h');
    await press('Save', dialog());
    await requestApproval();
    assert.equal((await stored()).period, 48 * 3600);
    await approveAndRun();
    assert.equal((await stored()).period, 96 * 3600);
  });

  it('shows the rotation once its read is approved', async () => {
    const held = `path "sys/secrets/rotations/*" {
      capabilities = ["read"]
      control_group = { factor "leads" { identity { group_names = ["leads"], approvals = 1 } } }
    }`;
    await open((await user('asker', ON_SECRETS + held)).client_token, TAB);
    await press('Continue');
    await requestApproval('Request access');
    await approveAndRun('Open');
    await see('96h', page.getByRole('definition'));
  });

  it('unsets it, and still revokes the former values', async () => {
    await open(server.token, TAB);
    await ask('Unset');
    await see(/current values stay valid/, dialog());
    await submit('Unset');
    await see('Unset', page.getByRole('definition'));
    assert.deepEqual(await actions().allInnerTexts(), ['Set rotation', 'Revoke former values']);
    await ask('Revoke former values');
    await submit('Revoke');
    await see('This secret has no rotation');
    assert.equal(endpoint.ids.length, 1);
    assert.deepEqual(complaints, []);
  });
});
