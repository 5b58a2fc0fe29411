import { badRequest } from '@coffer/sdk';
import { KEYS, MockedMount, ROLESET, VIEWER, bind } from './gcp.fixture.ts';

const TWO_ROLES = bind('projects/shop', 'roles/viewer', 'roles/browser');

const stateOf = ({ accounts, policies }: MockedMount) => ({
  keys: [...accounts].map(({ email, keys }) => [email, keys.length]),
  members: policies.get('projects/shop')?.bindings?.flatMap(({ members }) => members) ?? [],
});

async function open() {
  const google = new MockedMount().withKeysAndNoLag();
  const engine = await google.mount();
  const deleteAccounts = () =>
    engine.clock.skipPauses(engine.withType(async (type, own) => type.deleteAccounts?.(own, engine.mount.signal)));
  return { google, engine, deleteAccounts };
}

it.each([
  ['a comment', `# shop\n${TWO_ROLES}`],
  ['CRLF', TWO_ROLES.replaceAll('\n', '\r\n')],
  ['no final newline', TWO_ROLES.trim()],
  ['another order', bind('projects/shop', 'roles/browser') + VIEWER],
  ['base64', btoa(TWO_ROLES)],
  ['the full name', TWO_ROLES.replace('projects/', '//cloudresourcemanager.googleapis.com/projects/')],
])("keeps a roleset's account and leases if its bindings get %s", async (_, bindings) => {
  const { engine } = await open();
  const emailOf = async () => (await engine.read('roleset/app'))?.data?.service_account_email;
  await engine.update('roleset/app', { ...KEYS, project: 'shop', bindings: TWO_ROLES });
  const key = await engine.read('roleset/app/key');
  const email = await emailOf();
  await engine.update('roleset/app', { bindings });
  expect(await emailOf()).toBe(email);
  await engine.renew(key, 60);
  await engine.update('roleset/app', { bindings: VIEWER });
  expect(await emailOf()).not.toBe(email);
  await engine.close();
});

it('deletes the accounts, keys and roles of a disabled mount, and goes on after a failure', async () => {
  const { google, engine, deleteAccounts } = await open();
  const untouched = stateOf(google);
  await engine.update('roleset/first', ROLESET);
  await engine.update('roleset/second', ROLESET);
  const app = { service_account_email: google.app.email, token_scopes: 'a', bindings: VIEWER };
  await engine.update('static-account/app', app);
  google.faults.inject('denied', 'DELETE', 1);
  await expect(deleteAccounts()).rejects.toThrow('failed to delete');
  expect(await engine.list('roleset')).toEqual(['second']);
  await deleteAccounts();
  expect(stateOf(google)).toEqual(untouched);
  await engine.close();
});

it("in a copy, creates keys and rolesets, and changes no account of the original's", async () => {
  let isCopy = false;
  const google = new MockedMount().withKeysAndNoLag();
  const engine = await google.mount({ system: { takeoverRefusal: () => (isCopy ? badRequest('a copy') : undefined) } });
  const app = { service_account_email: google.app.email, token_scopes: 'a', bindings: VIEWER };
  await engine.update('roleset/tokens', ROLESET);
  await engine.update('roleset/keys', { ...KEYS, project: 'shop', bindings: VIEWER });
  await engine.update('static-account/app', app);
  isCopy = true;
  const ofOriginal = stateOf(google);
  for (const path of ['roleset/tokens/rotate', 'roleset/tokens/rotate-key', 'config/rotate-root'])
    await expect(engine.update(path, {})).rejects.toThrow('a copy');
  for (const path of ['roleset/tokens', 'static-account/app']) {
    await expect(engine.update(path, { bindings: TWO_ROLES })).rejects.toThrow('a copy');
    await expect(engine.delete(path)).rejects.toThrow('a copy');
  }
  await expect(engine.update('static-account/second', app)).rejects.toThrow('a copy');
  await engine.update('roleset/tokens', { token_scopes: 'b' });
  await engine.revoke(await engine.read('roleset/keys/key'));
  expect(stateOf(google)).toEqual(ofOriginal);
  await engine.update('roleset/new', ROLESET);
  expect(await engine.list('roleset')).toEqual(['keys', 'new', 'tokens']);
  await engine.close();
});

it('revokes a key with the former credentials if the new ones may not', async () => {
  const { google, engine } = await open();
  await engine.update('roleset/app', { ...KEYS, project: 'shop', bindings: VIEWER });
  await engine.update('config', { credentials: google.createKey(google.root) });
  const credentials = google.createKey(google.app);
  const withoutLease = stateOf(google);
  const key = await engine.read('roleset/app/key');
  await engine.update('config', { credentials });
  google.faults.inject('denied', 'DELETE', 1);
  await engine.revoke(key);
  expect(stateOf(google)).toEqual(withoutLease);
  await engine.close();
});
