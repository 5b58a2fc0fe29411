/** Certificates in the web UI, in a namespace: issuing, searching, revoking, and the CRL. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { signInByToken } from './person.mjs';

const ISSUING = 'Acme, Inc. Issuing CA';

describe('an operator with certificates in the web UI', () => {
  let server;
  let browser;
  let page;
  let leaf;

  const ask = async (method, path, body) => (await must(server, method, `team/${path}`, body))?.data;
  const open = (at) => page.goto(`${server.url}/ui/${at}?namespace=team`);
  const button = (name) => page.getByRole('button', { name, exact: typeof name === 'string' });
  const field = (name) => page.getByRole('textbox', { name });
  const search = (text) => page.getByRole('searchbox', { name: 'Search names and serial numbers' }).fill(text);
  const revoke = () => page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();

  async function saved(name) {
    const [download] = await Promise.all([page.waitForEvent('download'), button(name).click()]);
    return readFileSync(await download.path(), 'utf8');
  }

  async function addIntermediate() {
    const subject = { common_name: ISSUING, exclude_cn_from_sans: true };
    const { csr } = await ask('POST', 'int/intermediate/generate/internal', { ...subject, key_type: 'ec' });
    const signed = await ask('POST', 'pki/root/sign-intermediate', { ...subject, csr, ttl: '500h' });
    await ask('POST', 'int/intermediate/set-signed', { certificate: signed.certificate });
    return signed.serial_number;
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await must(server, 'POST', 'sys/namespaces/team', {});
    for (const mount of ['pki', 'int']) await ask('POST', `sys/mounts/${mount}`, { type: 'pki' });
    await ask('POST', 'pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', ttl: '700h' });
    await addIntermediate();
    await ask('POST', 'int/roles/web', { allow_any_name: true, key_type: 'ec', max_ttl: '10h' });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it("sees bad input at its field, in the form's words, and keeps it", async () => {
    await open('engine/int/');
    await page.getByRole('combobox', { name: 'Role' }).selectOption('web');
    await field(/^Common name/).fill('www.example.com');
    for (const [label, text, message] of [
      [/^TTL/, 'soon', 'TTL: expected a duration such as "30s" or "768h".'],
      [/^IP addresses/, '10.0.0.1, 10.0.0.300', 'the value "10.0.0.300" is not a valid IP address.'],
    ]) {
      await field(label).fill(text);
      await button('Issue').click();
      await page.getByRole('alert').filter({ hasText: message }).waitFor();
      const marked = await page.locator('[aria-invalid=true]').evaluate((input) => ({
        value: input.value,
        isFocused: input === document.activeElement,
        below: input.closest('.field').nextElementSibling.textContent,
      }));
      assert.deepEqual(marked, { value: text, isFocused: true, below: `The request failed. ${message}` });
      await field(label).fill('');
    }
  });

  it("issues one for IP addresses, and sees the server's warning", async () => {
    await field(/^IP addresses/).fill('10.0.0.1, ::1');
    await field(/^TTL/).fill('100h');
    await button('Issue').click();
    await page.getByText(/^Warning: .*TTL/).waitFor();
    leaf = new X509Certificate(await saved('Save the certificate'));
    assert.deepEqual([leaf.checkIP('10.0.0.1'), leaf.checkIP('::1')], ['10.0.0.1', '::1']);
  });

  it("finds it by the serial number that OpenSSL prints, with its CA's whole name", async () => {
    await open('certificates');
    await search('no such name');
    await page.getByText('No valid certificates match “no such name”.').waitFor();
    await search(`serial=${leaf.serialNumber}`);
    await page
      .getByRole('row', { name: 'www.example.com' })
      .getByRole('cell', { name: ISSUING, exact: true })
      .waitFor();
    assert.equal(await page.getByRole('rowheader').count(), 1);
  });

  it('finds it after its revocation, by its serial number and in the list of revoked ones', async () => {
    await button(/^Revoke www\.example\.com/).click();
    await revoke();
    const row = page.getByRole('row', { name: /^www\.example\.com.*revoked/ });
    await row.waitFor();
    await search('');
    await row.waitFor({ state: 'detached' });
    await page.getByRole('radio', { name: 'Revoked' }).click();
    await row.waitFor();
    assert.equal(await row.getByRole('button', { name: /^Revoke / }).count(), 0);
  });

  it('saves the CRL, and gets an address at which clients fetch the same one', async () => {
    await open('engine/int/');
    await button(`CRL of ${ISSUING}`).click();
    const pem = await saved(`Save CRL of ${ISSUING}`);
    const response = await fetch(await page.locator('.below .copyable code').innerText());
    const der = Buffer.from(await response.arrayBuffer());
    assert.deepEqual(Buffer.from(pem.replaceAll(/-----[^-]+-----/g, ''), 'base64'), der);
    assert.ok(der.includes(Buffer.from(leaf.serialNumber, 'hex')));
  });

  it('tells two CAs of one name apart, and is told what the revocation of one stops', async () => {
    const [active] = Object.values((await ask('GET', 'int/issuers?list=true')).key_info).filter(
      (one) => one.is_default,
    );
    await addIntermediate();
    await page.setViewportSize({ width: 800, height: 900 });
    await open('engine/pki/');
    await page.getByRole('rowheader', { name: `${ISSUING} CA ${active.serial_number.slice(0, 11)}` }).waitFor();
    await button(`Revoke ${ISSUING}, ${active.serial_number}`).click();
    await page.getByText(/breaks roles \(1\): .*int\/roles\/web/).waitFor();
    await revoke();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    for (const at of ['engine/int/', 'certificates']) {
      await open(at);
      await page.getByText(`the CA certificate ${active.serial_number} in its chain is revoked`).waitFor();
    }
  });
});
