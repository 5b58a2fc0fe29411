/** What somebody has typed into a form stays while a node seals, a session ends or a link breaks. A new form is one more in `FORMS`. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { beforeNextWrite, signIn } from './person.mjs';

const POLICY = 'path "secret/data/one" { capabilities = ["read"] }';

/** Each with a way to it, what is typed where, the button that sends it, and what is there then. */
const FORMS = {
  'of a secret': {
    at: 'secret/secret/one',
    open: 'Edit',
    typed: { 'New value of pin': 'typed' },
    send: 'Save',
    written: async (ask) => (await ask('GET', 'secret/data/one')).data.pin,
  },
  'of a secret without versions': {
    at: 'secret/unversioned/one',
    open: 'Edit',
    typed: { 'New value of pin': 'typed' },
    send: 'Save',
    written: async (ask) => (await ask('GET', 'unversioned/one')).pin,
  },
  'of a new secret': {
    at: 'secrets',
    open: 'New secret',
    typed: { 'Path in secret/': 'made', Key: 'pin', Value: 'typed' },
    send: 'Create',
    written: async (ask) => (await ask('GET', 'secret/data/made')).data.pin,
    undo: (ask) => ask('DELETE', 'secret/metadata/made'),
  },
  'of an import': {
    at: 'secret/secret/one',
    open: 'Import keys',
    typed: { 'Paste .env, JSON or YAML': 'imported=typed' },
    send: 'Import',
    written: async (ask) => (await ask('GET', 'secret/data/one')).data.imported,
    undo: (ask) => ask('POST', 'secret/data/one', { data: { pin: 'stored' } }),
  },
  'of a policy': {
    at: 'policies/one',
    typed: { 'Policy document': '# typed' },
    send: 'Save policy',
    written: async (ask) => (await ask('GET', 'sys/policies/acl/one')).policy.slice(2),
    undo: (ask) => ask('POST', 'sys/policies/acl/one', { policy: POLICY }),
  },
  'of a new engine': {
    at: 'engines',
    open: 'Enable a secrets engine',
    typed: { Type: 'kv', Path: 'typed' },
    send: 'Enable',
    written: async (ask) =>
      Object.keys(await ask('GET', 'sys/mounts'))
        .find((path) => path === 'typed/')
        ?.slice(0, -1),
    undo: (ask) => ask('DELETE', 'sys/mounts/typed'),
  },
};

describe('what was typed into a form', () => {
  let server;
  let browser;
  let key;
  let page;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const front = async () => {
    const dialog = page.getByRole('dialog');
    return (await dialog.isVisible()) ? dialog : page;
  };
  const send = async (name) => (await front()).getByRole('button', { name, exact: true }).click();

  /** Each begins when the form is filled, and ends when it is there again. */
  const TROUBLES = {
    'a link that breaks': async (form) => {
      await page.route('**/ui/v1/**', (route) => route.abort());
      await send(form.send);
      await page.getByText('This node is not responding').first().waitFor();
      await page.unroute('**/ui/v1/**');
      await page.getByRole('button', { name: form.send, exact: true }).last().waitFor();
    },
    'a session that ends': async (form) => {
      await beforeNextWrite(page, () => ask('POST', 'sys/leases/revoke-prefix/auth/userpass', { sync: true }));
      await send(form.send);
      await page.getByLabel('Username').fill('ann');
      await page.getByRole('textbox', { name: 'Password' }).fill('wonderland');
      await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    },
    'a node that seals': async () => {
      await ask('POST', 'sys/seal');
      await page.getByLabel('Unseal key share').fill(key);
      await page.getByRole('button', { name: 'Unseal' }).click();
    },
  };

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    key = /Unseal Key: (\S+)/.exec(server.process.log)[1];
    await ask('POST', 'secret/data/one', { data: { pin: 'stored' } });
    await ask('POST', 'sys/mounts/unversioned', { type: 'kv', options: { version: '1' } });
    await ask('POST', 'unversioned/one', { pin: 'stored' });
    await ask('POST', 'sys/policies/acl/one', { policy: POLICY });
    const capabilities = '["create", "read", "update", "patch", "delete", "list", "scan", "sudo"]';
    await ask('POST', 'sys/policies/acl/all', { policy: `path "*" { capabilities = ${capabilities} }` });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland', token_policies: 'all' });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  const troubles = Object.entries(TROUBLES);
  for (const [at, [name, form]] of Object.entries(FORMS).entries())
    for (const [trouble, happens] of isLong ? troubles : [troubles[at % troubles.length]])
      it(`${name} outlasts ${trouble}`, async () => {
        ({ page } = await openPage(browser));
        await signIn(page, `${server.url}/ui/${form.at}`, 'ann', 'wonderland');
        if (form.open) await page.getByRole('button', { name: form.open }).first().click();
        if (form.open !== 'Edit' && form.open) await page.getByRole('dialog').waitFor();
        for (const [label, text] of Object.entries(form.typed)) {
          const field = (await front()).getByLabel(label, { exact: !['Type', 'Path'].includes(label) }).first();
          await field.waitFor();
          if (await field.evaluate(({ tagName }) => tagName === 'SELECT')) await field.selectOption(text);
          else await field.fill(text);
        }
        await happens(form);
        await send(form.send);
        await page
          .getByRole('status')
          .filter({ hasText: /^(Saved|Created|Enabled|Imported)/ })
          .first()
          .waitFor();
        assert.doesNotMatch(await page.title(), /^Sign in to | is sealed /);
        assert.equal(await form.written(ask), 'typed');
        await form.undo?.(ask);
        await page.context().close();
      });
});
