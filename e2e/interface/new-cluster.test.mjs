/** A person begins a cluster at the web interface of a fresh node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { decrypt, generateKey, readMessage, readPrivateKey } from 'openpgp';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { assertNowhere, signInByToken } from './person.mjs';

describe('a new cluster at the web interface', () => {
  const clusters = [];
  let browser;

  /** A node that belongs to no cluster. */
  const freshNode = async (settings = '') => {
    const cluster = await Cluster.start({ nodes: 1, initialise: false, settings: `ui = true\n${settings}` });
    clusters.push(cluster);
    return cluster.nodes[0];
  };
  const openGate = async ({ url }) => {
    const { page, complaints } = await openPage(browser);
    await page.goto(`${url}/ui/`);
    await page.getByRole('heading', { name: 'This node is not initialized' }).waitFor();
    return { page, complaints };
  };
  const begin = (page) => page.getByRole('button', { name: 'Initialize' }).click();
  /** Saves a key as a person does, into a file. */
  const saved = async (page, name) => {
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: `Save ${name}` }).click();
    return readFileSync(await (await download).path(), 'utf8').trim();
  };
  /** Gives back what the page asks for. @param keys by their names */
  const show = async (page, keys) => {
    await page.getByRole('button', { name: 'I have saved them all' }).click();
    for (const [name, text] of Object.entries(keys)) {
      const input = page.getByRole('textbox', { name, exact: true });
      if ((await input.count()) > 0) await input.fill(text);
    }
    await page.getByRole('button', { name: 'Continue' }).click();
  };

  before(async () => {
    browser = await openChromium();
  });
  after(async () => {
    await browser?.close();
    for (const cluster of clusters) await cluster.stop();
  });

  it('gives its keys to one of two people, makes sure that they are kept, and forgets them', async () => {
    const node = await freshNode();
    const people = [await openGate(node), await openGate(node)];
    for (const { page } of people) {
      await page.getByLabel('Number of key shares').fill('3');
      await page.getByLabel('Key threshold').fill('2');
    }
    await Promise.all(people.map(({ page }) => begin(page)));
    const keep = ({ page }) => page.getByRole('heading', { name: 'Save these keys' });
    const told = ({ page }) => page.getByRole('heading', { name: 'This cluster is already initialized' });
    await Promise.all(people.map((person) => keep(person).or(told(person)).waitFor()));
    const [holder, other] = (await keep(people[0]).isVisible()) ? people : people.toReversed();
    await told(other).waitFor();
    await keep(holder).waitFor();
    const { page, complaints } = holder;

    const names = ['Share 1', 'Share 2', 'Share 3', 'Root token'];
    const keys = {};
    for (const name of names) keys[name] = await saved(page, name.toLowerCase());
    assert.equal(new Set(Object.values(keys)).size, names.length);
    for (const text of Object.values(keys)) await assertNowhere(page, text);
    await page.getByRole('button', { name: 'Reveal share 1' }).click();
    assert.equal(await page.getByLabel('Value of share 1').textContent(), keys['Share 1']);

    await show(page, { ...keys, 'Root token': 'another' });
    await page.getByText('Root token does not match').waitFor();
    await page.getByRole('button', { name: 'Show the keys again' }).click();
    await show(page, keys);
    const unseal = async (name) => {
      await page.getByLabel('Unseal key share').fill(keys[name]);
      await page.getByRole('button', { name: 'Unseal' }).click();
    };
    await unseal('Share 1');
    await page.getByText('1 more share of 3').waitFor();
    assert.equal(await page.getByRole('alert').count(), 0);
    await unseal('Share 1');
    await page.getByText('it was already submitted').waitFor();
    await unseal('Share 3');
    // A new cluster has no passwords yet.
    await page.getByRole('textbox', { name: 'Token' }).waitFor();
    for (const text of Object.values(keys)) await assertNowhere(page, text);
    await signInByToken(page, `${node.url}/ui/`, keys['Root token']);
    for (const text of Object.values(keys)) assert.ok(!node.process.log.includes(text));
    assert.deepEqual(complaints, []);

    await other.page.getByRole('button', { name: 'Continue' }).click();
    await other.page.getByRole('combobox', { name: 'Method' }).waitFor();
  });

  it('gives recovery keys where the node unseals itself, each for the PGP key of its holder', async () => {
    const key = randomBytes(32).toString('hex');
    const node = await freshNode(`seal "static" {\n  current_key_id = "1"\n  current_key = "${key}"\n}\n`);
    const { publicKey, privateKey } = await generateKey({ userIDs: [{ name: 'Ann' }], type: 'ecc' });
    const { page } = await openGate(node);
    await page.getByLabel('Number of recovery keys').fill('1');
    await page.getByLabel('Recovery key threshold').fill('1');
    await page.getByLabel('Encrypt them with PGP keys').check();
    await page.getByLabel('PGP public key for recovery key 1').fill('no key');
    await begin(page);
    await page.getByText('Initialization failed.').waitFor();
    await page.getByLabel('PGP public key for recovery key 1').fill(publicKey);
    await begin(page);
    const recoveryKey = await saved(page, 'recovery key 1');
    const message = await readMessage({ binaryMessage: Buffer.from(recoveryKey, 'base64') });
    const { data } = await decrypt({ message, decryptionKeys: await readPrivateKey({ armoredKey: privateKey }) });
    assert.match(data, /^[0-9a-f]{64}$/);
    const rootToken = await saved(page, 'root token');
    await show(page, { 'Recovery key 1': recoveryKey, 'Root token': rootToken });
    await signInByToken(page, `${node.url}/ui/`, rootToken);
  });
});
