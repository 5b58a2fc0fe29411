/** The web UI saves what its previews show, and says what it does not know. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { signInByToken } from './person.mjs';

const CONSTRAINTS = {
  permitted_dns_domains: 'example.com,.example.org',
  excluded_dns_domains: 'bad.example.com',
  permitted_ip_ranges: '10.0.0.0/9,2001:db8::/32',
  excluded_ip_ranges: '10.1.2.3/32',
  permitted_email_addresses: 'example.com',
  excluded_email_addresses: 'root@example.com',
  permitted_uri_domains: '.example.com',
  excluded_uri_domains: 'old.example.com',
};
/** The object identifiers of name constraints and basic constraints, in DER. */
const EXTENSIONS = ['0603551d1e', '0603551d13'];
const POLICIES = {
  // The metrics make it an operator, who sees the cluster's state.
  approver: `path "sys/control-group/authorize" { capabilities = ["update"] }
    path "sys/metrics" { capabilities = ["read"] }`,
  guarded: `path "secret/data/pay" {
    capabilities = ["read"]
    control_group = { factor "leads" { identity { group_names = ["managers"] } } }
  }`,
};

let server, browser, page, narrow, ann;

const api = async (method, path, body) => (await must(server, method, path, body))?.data;
const open = (path, on = page) => on.goto(`${server.url}/ui/${path}`);
const field = (label, on = page) => on.getByLabel(label, { exact: true });
const press = (name, on = page) => on.getByRole('button', { name, exact: true }).last().click();
const see = (text, on = page) => on.getByText(text).filter({ visible: true }).first().waitFor();

async function logIn(name, policy) {
  await api('POST', `sys/policies/acl/${policy}`, { policy: POLICIES[policy] });
  await api('POST', `auth/userpass/users/${name}`, { password: 'secret', token_policies: policy });
  return (await must(server, 'POST', `auth/userpass/login/${name}`, { password: 'secret' })).auth;
}

async function pageOf(token) {
  const { page: opened } = await openPage(browser);
  opened.setDefaultTimeout(120_000);
  await signInByToken(opened, `${server.url}/ui/`, token);
  return opened;
}

/** The bytes of both extensions in the default issuer's certificate. */
async function constraintsOf(mount) {
  const der = Buffer.from((await api('GET', `${mount}/cert/ca`)).certificate.replaceAll(/-----.+/g, ''), 'base64');
  return EXTENSIONS.map((id) => {
    const at = der.indexOf(id, 'hex');
    return at < 0 ? undefined : der.toString('hex', at, at + der[at - 1]);
  });
}

describe('previews and notices of the web UI', () => {
  before(async () => {
    [browser, server] = await Promise.all([openChromium(), startDevServer()]);
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    for (const mount of ['root', 'int'])
      await api('POST', `sys/mounts/${mount}`, { type: 'pki', config: { max_lease_ttl: '87600h' } });
    await api('POST', 'root/root/generate/internal', { common_name: 'Root', key_type: 'ec', ttl: '87600h' });
    const { csr } = await api('POST', 'int/intermediate/generate/internal', { common_name: 'Issuing', key_type: 'ec' });
    const signing = { csr, common_name: 'Issuing', ttl: '120h', max_path_length: 2, ...CONSTRAINTS };
    const { certificate } = await api('POST', 'root/root/sign-intermediate', signing);
    await api('POST', 'int/intermediate/set-signed', { certificate });
    ann = await logIn('ann', 'guarded');
    const bob = await logIn('bob', 'approver');
    await api('POST', 'identity/group', { name: 'managers', member_entity_ids: bob.entity_id });
    page = await pageOf(server.token);
    narrow = await pageOf(bob.client_token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('says what a narrow token could not check', async () => {
    await see(
      'Not checked: conditions, production readiness, exposed secrets, whether sync is paused, the expiry of some secrets and certificates.',
      narrow,
    );
    assert.equal(await narrow.getByText('Nothing needs attention').count(), 0);
  });

  it('warns of a new CA that expires within 30 days', async () => {
    await page.getByRole('region', { name: 'Expiring soon' }).getByRole('link', { name: 'Issuing' }).waitFor();
    await open('checks');
    await see(/int\/issuer\//);
  });

  it('keeps all constraints when it rotates an intermediate CA', async () => {
    const former = await constraintsOf('int');
    assert.ok(former.every(Boolean));
    await open('setup?rotate=int%2F');
    await field('Signed by').selectOption('root/');
    await see(/^Sign the CSR .*Excluded DNS domains: bad\.example\.com.*Maximum path length: 2/);
    await press('Rotate');
    await see(/is the default issuer of/);
    assert.deepEqual(await constraintsOf('int'), former);
    await open('engine/int/');
    for (const { serial_number: serial } of Object.values((await api('GET', 'int/issuers?list=true')).key_info))
      await see(serial.slice(0, 11));
  });

  it('splits lists at commas, except for values that hold commas', async () => {
    await api('POST', 'int/roles/web', { allowed_uri_sans: ['https://example.com/a,b'] });
    await open('configure/int/?kind=roles%2F&name=web');
    await field('Allowed domains').fill('a.example.com, b.example.com');
    await page.locator('summary', { hasText: 'Advanced settings' }).click();
    await field('Organization').fill('Example, Inc.');
    await page.getByLabel(/^Allowed URI SANs$/i).fill('https://example.com/a,b\nurn:c,urn:d');
    await press('Review changes');
    await press('Save');
    await see('Saved the role web.');
    const role = await api('GET', 'int/roles/web');
    assert.deepEqual(
      [role.allowed_domains, role.organization, role.allowed_uri_sans],
      [['a.example.com', 'b.example.com'], ['Example, Inc.'], ['https://example.com/a,b', 'urn:c', 'urn:d']],
    );
  });

  it('marks a policy that does not exist', async () => {
    const { id } = await api('POST', 'identity/group', { name: 'typo', policies: 'shpo,guarded' });
    await open(`identity?group=${id}`);
    const section = page.getByRole('region', { name: 'Effective policies' });
    await section.getByRole('rowheader', { name: 'shpo Does not exist' }).waitFor();
    await section.getByRole('rowheader', { name: 'guarded', exact: true }).waitFor();
    await section.getByRole('link', { name: 'shpo' }).click();
    await see('This policy does not exist, so it grants nothing.');
  });

  it('starts a new policy without a rule', async () => {
    await open('policies');
    await field('Name of the new policy').fill('billing');
    await see('# Example: path');
    assert.ok(await page.getByRole('button', { name: 'Save policy' }).isDisabled());
  });

  it('shows the removal of an approval from a policy as a gain', async () => {
    const gain = (within) =>
      within
        .locator('section', { hasText: 'Who gains access' })
        .getByText('may read secret/data/pay without approval')
        .first()
        .waitFor();
    const expiration = '2100-01-01T00:00:00.000Z';
    for (const policy of ['path "secret/data/pay" { capabilities = ["read"] }', POLICIES.guarded])
      await api('POST', 'sys/policies/acl/prod', { policy, expiration });
    await api('POST', 'auth/token/create', { policies: ['prod'] });
    await open('policies/prod');
    await see('Approval: 1 of managers');
    await press('History');
    await press('Revision 1');
    await press('Roll back to revision 1…');
    await gain(page.locator('dialog'));
    await page.keyboard.press('Escape');
    await press('Remove the rule for secret/data/pay');
    await field('Path of a new rule').fill('secret/data/pay');
    await press('Add rule');
    await gain(page);
    await press('Save policy');
    await see('Saved the policy prod.');
    assert.equal((await api('GET', 'sys/policies/acl/prod')).expiration, expiration);
  });

  it('offers entities with their alias names', async () => {
    await open(`identity?group=${(await api('GET', 'identity/group/name/managers')).id}`);
    await press('Add members');
    await page.getByRole('textbox', { name: 'Entities' }).fill('ann');
    await page.getByRole('checkbox', { name: /^ann \(entity_\w+\)$/ }).waitFor();
  });

  it('lets an approver with only the rule to authorize approve by accessor', async () => {
    await api('POST', 'secret/data/pay', { data: { total: '1' } });
    const { accessor } = (await must({ ...server, token: ann.client_token }, 'GET', 'secret/data/pay')).wrap_info;
    const denied = [];
    narrow.on('response', (response) => response.status() === 403 && denied.push(response.url()));
    await open('approvals', narrow);
    await see('Read secret/data/pay', narrow);
    await field('Accessor', narrow).fill(accessor);
    await press('Look up', narrow);
    await see('Requested by ann (userpass)', narrow);
    await press('Approve…', narrow);
    await press('Approve', narrow);
    await see('The requester can now run the request.', narrow);
    assert.deepEqual(denied, []);
  });

  it('says before an import that the secret exists', async () => {
    await api('POST', 'secret/data/taken', { data: { A: '1' } });
    await open('secrets');
    await press('Import a secret');
    await page.getByLabel('Paste .env, JSON or YAML').fill('A=2');
    await page.getByLabel('Path in secret/').fill('taken');
    await see('A secret already exists at this path.');
    assert.equal(await page.getByRole('cell', { name: 'New', exact: true }).count(), 0);
  });

  it('leads from the identity engine to its screen', async () => {
    await open('engine/identity/');
    await page.waitForURL(/\/ui\/identity\?namespace=root$/);
  });

  it('enables KV where there is none', async () => {
    await api('DELETE', 'sys/mounts/secret');
    await open('secrets');
    await press('Enable a KV engine');
    await press('Enable');
    await page.getByRole('button', { name: 'Import a secret' }).first().waitFor();
    assert.equal((await api('GET', 'sys/mounts'))['secret/'].options.version, '2');
  });
});
