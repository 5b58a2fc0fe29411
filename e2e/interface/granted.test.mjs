/**
 * What the pages offer is what the policies grant: 50 random ones, the same each time (`COFFER_POLICY_SEED=N` for others). What a policy
 * grants is asked of the server by the token itself. The short form opens only the screens that add a case: a control that was not yet
 * seen offered, or not yet seen withheld.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { testSeed } from '../harness/program.mjs';
import { signInByToken } from './person.mjs';

const SEED = Number(process.env.COFFER_POLICY_SEED ?? testSeed(1));
const POLICIES = 50;

const PATHS = [
  'secret/data/shop/one',
  'secret/data/shop/*',
  'secret/data/+/one',
  'secret/metadata/shop/*',
  'secret/metadata/*',
  'secret/subkeys/shop/one',
  'secret/undelete/shop/*',
  'secret/*',
  'old/*',
  'sys/policies/acl',
  'sys/policies/acl/',
  'sys/policies/acl/*',
  'sys/policies/acl/one',
  'sys/mounts/*',
  'sys/mounts/spare',
  'sys/auth/*',
  'spare/*',
  'auth/token/accessors',
  'auth/token/accessors/',
  'auth/token/lookup-accessor',
  'auth/token/revoke-accessor',
  'sys/*',
];
const CAPABILITIES = ['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo'];

/** The same numbers each time (xorshift). */
function numbers(seed) {
  let state = seed * 0x9e3779b9;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

function policyOf(next) {
  const rules = PATHS.filter(() => next(3) === 0).map((path) => {
    const granted = CAPABILITIES.filter(() => next(5) < 3);
    return `path "${path}" { capabilities = ${JSON.stringify(next(12) === 0 ? ['deny'] : granted)} }`;
  });
  return rules.join('\n');
}

const SECRET = 'secret/data/shop/one';
const METADATA = 'secret/metadata/shop/one';
const SUBKEYS = 'secret/subkeys/shop/one';
/** In a store that keeps no versions. */
const OLD = 'old/one';

/**
 * By screen: which buttons there are, and when each may be there. A secret is written only by who can learn its newest version, since
 * nobody's writes are overwritten.
 */
const SCREENS = {
  'secret/secret/shop/one': {
    Edit: (may) =>
      (may(SECRET, 'patch') || (may(SECRET, 'update') && may(SECRET, 'read'))) &&
      [SECRET, METADATA, SUBKEYS].some((path) => may(path, 'read')),
    'Reveal pin': (may) => may(SECRET, 'read'),
    'Delete version 2': (may) => may(SECRET, 'delete') && may(METADATA, 'read'),
    'Undelete version 1': (may) => may('secret/undelete/shop/one', 'update') && may(METADATA, 'read'),
  },
  'secret/old/one': {
    Edit: (may) => may(OLD, 'update') && may(OLD, 'read'),
    'Destroy the secret': (may) => may(OLD, 'delete'),
  },
  'policies/one': {
    'Save policy': (may) =>
      may('sys/policies/acl/one', 'read') &&
      (may('sys/policies/acl/one', 'update') || may('sys/policies/acl/one', 'create')),
    Delete: (may) =>
      ['read', 'delete'].every((right) => may('sys/policies/acl/one', right)) &&
      (may('sys/policies/acl/one', 'update') || may('sys/policies/acl/one', 'create')),
  },
  engines: {
    'Enable a secrets engine': (may) => may('sys/mounts/*', 'create') || may('sys/mounts/*', 'update'),
    'Enable an auth method': (may) =>
      may('sys/auth/*', 'sudo') && (may('sys/auth/*', 'create') || may('sys/auth/*', 'update')),
    'Disable spare/': (may, sees) => sees.engine && may('sys/mounts/spare', 'delete'),
  },
};

/** Links to screens that are of no use to everybody. */
const LINKS = {
  Policies: 'sys/policies/acl?list=true',
  'Sessions and leases': 'auth/token/accessors?list=true',
};

describe('what the web interface offers', () => {
  let server;
  let browser;
  let token;
  let page;
  /** Waits until the page asks nothing any more. */
  let quiet;

  const ask = (method, path, body, token = server.token) => must({ url: server.url, token }, method, path, body);

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    await ask('POST', 'secret/data/shop/one', { data: { pin: 'x' } });
    await ask('DELETE', 'secret/data/shop/one');
    await ask('POST', 'secret/data/shop/one', { data: { pin: 'y' } });
    await ask('POST', 'sys/policies/acl/one', { policy: 'path "x" { capabilities = ["read"] }' });
    await ask('POST', 'sys/mounts/spare', { type: 'transit' });
    await ask('POST', 'sys/mounts/old', { type: 'kv', options: { version: '1' } });
    await ask('POST', OLD, { pin: 'x' });
    token = (await ask('POST', 'auth/token/create', { policies: ['drawn'] })).auth.client_token;
    ({ page } = await openPage(browser));
    let [asked, all] = [0, 0];
    page.on('request', () => void ([asked, all] = [asked + 1, all + 1]));
    for (const end of ['requestfinished', 'requestfailed']) page.on(end, () => void asked--);
    const idle = () => page.evaluate(() => new Promise((resolve) => void requestIdleCallback(resolve)));
    quiet = async () => {
      let calm = 0;
      while (calm < 3) {
        await idle();
        const before = all;
        await page.waitForTimeout(20);
        calm = asked === 0 && all === before ? calm + 1 : 0;
      }
    };
    await signInByToken(page, `${server.url}/ui/why`, token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  /** The screen of who has this policy alone; what the page knew of the one before is gone. */
  async function open(policy, at) {
    await ask('POST', 'sys/policies/acl/drawn', { policy });
    await page.goto(`${server.url}/ui/${at}`);
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    await quiet();
  }

  /** Goes to another screen as a link would. */
  const go = async (at) => {
    await page.evaluate((path) => {
      history.pushState({}, '', path);
      dispatchEvent(new PopStateEvent('popstate'));
    }, `/ui/${at}`);
    await quiet();
  };

  it('is what random policies grant', async (context) => {
    const next = numbers(SEED);
    const seen = new Set();
    const caseOf = (at, [, name, isGranted]) => `${at} ${name} ${isGranted}`;
    for (let number = 1; number <= POLICIES; number++) {
      const policy = policyOf(next);
      await ask('POST', 'sys/policies/acl/drawn', { policy });
      const paths = [SECRET, METADATA, SUBKEYS, OLD, 'secret/undelete/shop/one', 'sys/policies/acl/one'];
      const body = { paths: [...paths, 'sys/mounts/*', 'sys/auth/*', 'sys/mounts/spare'] };
      const granted = await ask('POST', 'sys/capabilities-self', body, token);
      const mounts = (await ask('GET', 'sys/internal/ui/mounts', undefined, token)).data.secret;
      const sees = { engine: 'spare/' in mounts };
      const may = (path, right) => granted.data[path].includes(right);
      const expected = { why: [] };
      for (const [name, path] of Object.entries(LINKS))
        expected.why.push(['link', name, (await call(server.url, 'GET', path, { token })).status !== 403]);
      for (const [at, buttons] of Object.entries(SCREENS)) {
        const [screen, store] = at.split('/');
        if (screen === 'secret' && !(`${store}/` in mounts)) continue;
        expected[at] = Object.entries(buttons).map(([name, isGranted]) => ['button', name, isGranted(may, sees)]);
      }
      const screens = Object.entries(expected).filter(
        ([at, controls]) => isLong || controls.some((control) => !seen.has(caseOf(at, control))),
      );
      if (screens.length > 0) await open(policy, 'why');
      for (const [at, controls] of screens) {
        await go(at);
        const offered = [];
        for (const [role, name] of controls)
          offered.push([role, name, (await page.getByRole(role, { name, exact: true }).count()) > 0]);
        assert.deepEqual({ at, policy, offered }, { at, policy, offered: controls });
        for (const control of controls) seen.add(caseOf(at, control));
      }
    }
    context.diagnostic(`${seen.size} cases`);
  });

  it('is a secret that the address names, to who may read it and list nothing', async () => {
    await open('path "secret/data/shop/one" { capabilities = ["read"] }', 'secret/secret/shop/one');
    await page.getByRole('button', { name: 'Reveal pin' }).click();
    await page.getByRole('status', { name: 'Value of pin' }).getByText('y').waitFor();
    await page.getByRole('link', { name: 'Secrets', exact: true }).first().click();
    await page.getByRole('link', { name: /^shop\/one/ }).waitFor();
  });

  it('leads who may only list and read secrets from the overview to them, also on a phone', async () => {
    const rules = { data: 'read', metadata: 'list' };
    const policy = Object.entries(rules).map(([kind, may]) => `path "secret/${kind}/*" { capabilities = ["${may}"] }`);
    await open(policy.join('\n'), '');
    await page.getByRole('link', { name: 'shop/one' }).waitFor();
    await page.getByRole('link', { name: 'View all' }).click();
    await page.setViewportSize({ width: 390, height: 800 });
    await page
      .getByRole('link', { name: /^shop\/one/ })
      .getByText('Listed')
      .waitFor();
    // The server did not tell when they were changed.
    assert.equal(await page.getByRole('radio', { name: /^Changed this week/ }).count(), 0);
  });
});
