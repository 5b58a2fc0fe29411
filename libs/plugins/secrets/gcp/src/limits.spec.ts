import type { OpenEngine } from '@coffer/testing';
import { KEYS, MockedMount, VIEWER } from './gcp.fixture.ts';

const google = new MockedMount();
let engine: OpenEngine;
beforeAll(async () => void (engine = await google.mount()));
afterAll(() => engine.close());

it.each([
  [0, 0, 3600],
  [600, 0, 600],
  [600, 300, 300],
  [0, 300, 300],
])('an impersonated token with ttl=%d and max_ttl=%d lives %d seconds', async (ttl, max_ttl, seconds) => {
  await engine.update('config', { max_ttl });
  await engine.update('impersonated-account/a', { service_account_email: google.app.email, token_scopes: 'a', ttl });
  expect((await engine.read('impersonated-account/a/token'))?.data?.token_ttl).toBe(seconds);
});

describe('an imported roleset', () => {
  const BOUND = ['projects/shop roles/viewer'];

  async function imported(name: string): Promise<string> {
    const { email } = google.createAccount(name);
    google.policies.set('projects/shop', {
      bindings: [{ role: 'roles/viewer', members: [`serviceAccount:${email}`] }],
    });
    await engine.update(`import/roleset/${name}`, {
      ...KEYS,
      project: 'shop',
      service_account_email: email,
      bindings: VIEWER,
    });
    return email;
  }

  it.each([
    ['kept', 'import/roleset', BOUND],
    ['removed', 'roleset', []],
  ])('has its bindings %s by a deletion at %s', async (name, route, roles) => {
    const email = await imported(name);
    await engine.delete(`${route}/${name}`);
    await google.after(3600);
    expect([await engine.read(`roleset/${name}`), google.policies.rolesOf(email)]).toEqual([undefined, roles]);
  });

  it('replaces no other', async () => {
    await imported('twice');
    await expect(imported('twice')).rejects.toThrow('already exists');
  });
});

it.each(['service_account', 'key'])('rejects a rollback of the type %s for a whole project', async (type) => {
  await expect(engine.update('import/cleanup/1', { type, name: 'projects/shop' })).rejects.toThrow('name: not valid');
});
