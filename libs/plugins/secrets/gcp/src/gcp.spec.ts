import { badRequest } from '@coffer/sdk';
import type { OpenEngine } from '@coffer/testing';
import { KEYS, MockedMount, ROLESET, VIEWER, bind } from './gcp.fixture.ts';

let google: MockedMount;
let engine: OpenEngine;

beforeEach(async () => {
  google = new MockedMount().withKeysAndNoLag();
  engine = await google.mount();
});
afterEach(() => engine.close());

const appRoles = (): string[] => google.policies.rolesOf(google.app.email);
const bindings = (): unknown => google.policies.get('projects/shop')?.bindings ?? [];
const viewer = () => ({ role: 'roles/viewer', members: [`serviceAccount:${google.app.email}`] });

describe('IAM policies', () => {
  it('keeps a binding that existed before, and says so', async () => {
    google.policies.set('projects/shop', { bindings: [viewer()] });
    await google.bindApp('a', bind('projects/shop', 'roles/viewer', 'roles/editor'));
    expect((await engine.delete('static-account/a'))?.warnings).toEqual([
      expect.stringContaining('keeps roles/viewer'),
    ]);
    expect(bindings()).toEqual([viewer()]);
  });

  it('restores a missing binding when the account is written again', async () => {
    await google.bindApp('a', VIEWER);
    google.policies.set('projects/shop', { bindings: [] });
    await google.bindApp('a', VIEWER);
    expect(bindings()).toEqual([viewer()]);
  });

  it('warns of a role that the account has without a record, as after a restore', async () => {
    await google.bindApp('a', bind('projects/shop', 'roles/viewer', 'roles/browser'));
    const held = ['viewer', 'browser', 'editor'].map((role) => ({ ...viewer(), role: `roles/${role}` }));
    google.policies.set('projects/shop', { bindings: held });
    await google.bindApp('a', VIEWER);
    expect(engine.warnings).toEqual([expect.stringContaining('also has roles/editor on projects/shop')]);
    expect(appRoles().sort()).toEqual(['projects/shop roles/editor', 'projects/shop roles/viewer']);
  });

  it('stores one of two concurrent writes, and removes what the other created', async () => {
    const writes = ['viewer', 'editor'].map((role) =>
      engine.update('roleset/r', { ...ROLESET, bindings: bind('projects/shop', `roles/${role}`) }),
    );
    await engine.clock.skipPauses(Promise.allSettled(writes));
    await google.after(200);
    const email = (await engine.read('roleset/r'))?.data?.service_account_email as string;
    expect([...google.accounts].map((account) => account.email).slice(2)).toEqual([email]);
    expect(bindings()).toEqual([expect.objectContaining({ members: [`serviceAccount:${email}`] })]);
  });

  it('keeps a shared binding until its last account goes, however the resource is named', async () => {
    await google.bindApp('a', VIEWER);
    await google.bindApp('b', bind('//cloudresourcemanager.googleapis.com/projects/shop', 'roles/viewer'));
    await engine.delete('static-account/a');
    expect(bindings()).toEqual([viewer()]);
    await google.bindApp('b', '');
    expect(bindings()).toEqual([]);
  });

  it('keeps a binding whose account is about to be stored', async () => {
    await google.bindApp('a', VIEWER);
    google.faults.inject('denied', 'setIamPolicy');
    await engine.delete('static-account/a');
    await engine.withSlowCommit(10_000, () => google.bindApp('b', VIEWER));
    expect(await engine.list('cleanup')).toEqual([]);
    expect(bindings()).toEqual([viewer()]);
  });

  it('sends back conditions, audit configs and unknown fields', async () => {
    const policy = {
      bindings: [
        { ...viewer(), condition: { expression: 'false' } },
        { role: 'roles/viewer', members: ['user:ann'], bindingId: '7' },
      ],
      auditConfigs: [{ service: 'allServices' }],
      future: 1,
    };
    google.policies.set('projects/shop', policy);
    await google.bindApp('a', VIEWER);
    expect(appRoles()).toEqual(['projects/shop roles/viewer']);
    let last = '';
    google.intercept = ({ body }) => void (last = body);
    await engine.delete('static-account/a');
    expect(JSON.parse(last)).toMatchObject({ policy: { ...policy, version: 3 } });
  });

  it('does not claim a binding that a conflicting writer added', async () => {
    google.policies.beforeWrite = () => google.policies.set('projects/shop', { bindings: [viewer()] });
    await engine.clock.skipPauses(google.bindApp('a', VIEWER));
    await engine.delete('static-account/a');
    expect(bindings()).toEqual([viewer()]);
  });

  it('does not take a stale policy as evidence of a removal', async () => {
    await google.bindApp('a', VIEWER);
    google.intercept = () => {
      google.intercept = undefined;
      return [200, { etag: 'old' }];
    };
    await engine.clock.skipPauses(engine.delete('static-account/a'));
    expect(bindings()).toEqual([]);
  });

  it("keeps a dataset's other entries in a conflict, and knows its legacy roles", async () => {
    const name = 'projects/shop/datasets/d';
    const access = [{ view: { tableId: 'v' } }, { role: 'OWNER', userByEmail: google.app.email }];
    google.policies.set(name, { access: [] }).beforeWrite = () => google.policies.set(name, { access });
    await engine.clock.skipPauses(
      google.bindApp('a', bind(name, 'roles/bigquery.dataOwner', 'roles/bigquery.dataViewer')),
    );
    google.policies.beforeWrite = undefined;
    expect(appRoles()).toEqual([`${name} OWNER`, `${name} READER`]);
    await engine.delete('static-account/a');
    expect(google.policies.get(name)).toEqual({ access });
  });

  it('keeps the bindings of an imported static account', async () => {
    google.policies.set('projects/shop', { bindings: [viewer()] });
    await engine.update('import/static-account/a', {
      ...KEYS,
      service_account_email: google.app.email,
      bindings: VIEWER,
    });
    await engine.delete('static-account/a');
    expect(bindings()).toEqual([viewer()]);
  });
});

describe('failures', () => {
  const CAUSES = { denied: 'PERMISSION_DENIED', throttled: 'Quota exceeded', lost: 'connection reset' };
  describe.each(['denied', 'throttled', 'lost'] as const)('%s', (fault) => {
    it.each(['serviceAccounts', 'getIamPolicy', 'setIamPolicy', '/keys'])('%s leaves nothing', async (call) => {
      // A denial that concerns a new account is retried.
      google.faults.inject(fault, call, fault === 'denied' ? Infinity : 1);
      await expect(google.write('roleset/r', ROLESET)).rejects.toThrow(CAUSES[fault]);
      google.faults.clear();
      await google.after(200);
      expect([...google.accounts]).toEqual([google.root, google.app]);
      expect([bindings(), await engine.list('rolesets'), await engine.list('cleanup')]).toEqual([[], [], []]);
    });
  });

  it('calls nothing for an unsupported resource', async () => {
    const sent = { ...ROLESET, bindings: VIEWER + bind('//example.test/projects/p', 'roles/a') };
    await expect(engine.update('roleset/r', sent)).rejects.toThrow('bindings: unsupported resource');
    expect(google.asked).toEqual([]);
  });

  it('keeps the former roles if an update fails halfway', async () => {
    await google.bindApp('a', VIEWER);
    const wider = bind('projects/shop', 'roles/owner') + bind('buckets/none', 'roles/a');
    await expect(google.bindApp('a', wider)).rejects.toThrow('buckets/none');
    await google.after(0);
    expect(bindings()).toEqual([viewer()]);
  });

  it('reports a failed removal, and retries it', async () => {
    await engine.update('roleset/r', ROLESET);
    google.faults.inject('denied', 'setIamPolicy');
    expect((await engine.delete('roleset/r'))?.warnings).toEqual([expect.stringContaining('PERMISSION_DENIED')]);
    await google.after(10);
    expect(bindings()).toEqual([]);
  });

  it('leaves one account after concurrent writes', async () => {
    await Promise.allSettled(
      [1, 2, 3].map(() => engine.update('roleset/r', { ...ROLESET, bindings: bind('projects/shop') })),
    );
    await google.after(0);
    expect([...google.accounts].slice(2)).toMatchObject([
      { email: (await engine.read('roleset/r'))?.data?.service_account_email },
    ]);
  });

  it('waits until Google knows a new account and key', async () => {
    google.lagMs = 8000;
    await engine.clock.skipPauses(engine.update('roleset/r', ROLESET));
    expect(google.accepts(String((await engine.clock.skipPauses(engine.read('token/r')))?.data?.token))).toBe(true);
  });

  it('does not delete an account in use for an imported rollback', async () => {
    await engine.update('roleset/r', ROLESET);
    const name = `projects/shop/serviceAccounts/${String([...google.accounts].at(-1)?.email)}`;
    await engine.update('import/cleanup/1', { type: 'service_account', name });
    await google.after(0);
    expect([google.accounts.size, await engine.list('cleanup')]).toEqual([3, []]);
  });
});

it('gets each access token anew, over the connections of the last one', async () => {
  await engine.update('roleset/app', ROLESET);
  const tokenOfApp = async () => (await engine.read('roleset/app/token'))?.data?.token;
  const first = await tokenOfApp();
  const { closedClients } = google;
  expect(await tokenOfApp()).not.toBe(first);
  expect(google.closedClients).toBe(closedClients);
});

describe('keys', () => {
  beforeEach(() => google.bindApp('a', ''));
  const newKey = () => engine.read('static-account/a/key');

  it('names a full quota', async () => {
    while (google.app.keys.length < 10) google.createKey(google.app);
    await expect(newKey()).rejects.toThrow('can have 10 keys');
    await google.after(0);
    expect([google.app.keys.length, await engine.list('cleanup')]).toEqual([10, []]);
  });

  it('deletes no key after a lost response, and names those that may come from it', async () => {
    google.createKey(google.app);
    await google.after(100);
    google.faults.inject('lost', '/keys');
    await expect(newKey()).rejects.toThrow('connection reset');
    google.createKey(google.app);
    await google.after(600);
    const [id = ''] = await engine.list('cleanup');
    const error = String((await engine.read(`cleanup/${id}`))?.data?.last_error);
    expect(google.app.keys.map((key) => error.includes(key.id))).toEqual([false, true, true]);
    await engine.delete(`cleanup/${id}`);
    expect(await engine.list('cleanup')).toEqual([]);
  });

  it('takes a missing key as revoked only once the key is no longer new', async () => {
    google.lagMs = 60_000;
    const lagging = await newKey();
    const deleted = await newKey();
    google.app.keys.pop();
    await expect(engine.revoke(lagging)).rejects.toThrow('may still appear');
    await google.after(180);
    await expect(engine.renew(deleted, 0)).rejects.toThrow('no longer exists');
    for (const key of [lagging, deleted]) await engine.revoke(key);
    expect(google.app.keys).toEqual([]);
  });

  it('renews no key after the bindings or the account have changed', async () => {
    await expect(engine.update('roleset/r', { ...ROLESET, ...KEYS })).rejects.toThrow('token_scopes limits only');
    await engine.update('roleset/r', { ...ROLESET, ...KEYS, token_scopes: [] });
    await engine.update('roleset/r', {
      ...ROLESET,
      ...KEYS,
      token_scopes: 'https://www.googleapis.com/auth/cloud-platform',
    });
    const keys = [await newKey(), await engine.read('key/r')];
    await google.bindApp('a', VIEWER);
    await engine.update('roleset/r/rotate');
    for (const key of keys) {
      await expect(engine.renew(key, 0)).rejects.toThrow('request a new key');
      await engine.revoke(key);
    }
  });
});

describe("the mount's credentials", () => {
  it('rotates on a schedule, keeps the former key until the new one works, and ignores it if reapplied', async () => {
    const credentials = google.credentials(google.root);
    await engine.update('config', { rotation_period: 3600 });
    google.lagMs = 60_000;
    await google.after(3600);
    expect(google.root.keys).toHaveLength(2);
    await google.after(60);
    expect(google.root.keys.map(({ id }) => credentials.includes(id))).toEqual([false]);
    await engine.update('config', { credentials });
    expect(engine.warnings).toEqual([expect.stringContaining('credentials was ignored')]);
    await google.bindApp('a', VIEWER);
  });

  it("uses federation, and in a namespace never the server's identity", async () => {
    await engine.close();
    engine = await google.mount({
      system: { nodeIdentity: () => 'never', identityToken: () => Promise.resolve('jwt') },
    });
    await engine.update('config', { credentials: '' });
    await expect(google.bindApp('a', VIEWER)).rejects.toThrow("cannot use the server's identity");
    google.trusts = (token) => token === 'jwt';
    await engine.update('config', {
      identity_token_audience: '//iam.googleapis.com/pool',
      service_account_email: google.root.email,
    });
    await google.bindApp('a', VIEWER);
    expect(bindings()).toEqual([viewer()]);
  });

  it('calls nothing during a pause', async () => {
    let isPaused = false;
    await engine.close();
    engine = await google.mount({ system: { connectionRefusal: () => (isPaused ? badRequest('paused') : undefined) } });
    await engine.update('roleset/r', ROLESET);
    isPaused = true;
    google.asked.length = 0;
    await expect(engine.read('token/r')).rejects.toThrow('paused');
    expect((await engine.delete('roleset/r'))?.warnings).toHaveLength(3);
    expect(google.asked).toEqual([]);
  });
});
