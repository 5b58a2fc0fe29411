import { httpClient } from '@coffer/http-client';
import type { HttpClientOptions } from '@coffer/http-client';
import { badRequest } from '@coffer/sdk';
import { describeEngine, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { AzureDirectory, NEW_TENANT } from '@coffer/testing/clouds';
import { AzureEngine } from './azure.engine.ts';

// e2e/vault/azure-engine.test.mjs compares the ordinary cases with Vault.

const azure = await new AzureDirectory().open();
afterAll(() => azure.close());

/** Another tenant, which accepts the same credentials. */
const other = await new AzureDirectory().open();
afterAll(() => other.close());
let cloud = azure;

class Mocked extends AzureEngine {
  protected override readonly environment = { AZURE_CLIENT_SECRET: azure.config.client_secret };
  protected override readonly connect = (given: HttpClientOptions) =>
    cloud.redirect(httpClient({ ...given, retriesMax: 0 }));
}

const { scope, faults } = azure;
const roleList = (...names: string[]) => ({
  azure_roles: JSON.stringify(names.map((role_name) => ({ role_name, scope }))),
});
const groupList = (...names: string[]) => ({
  azure_groups: JSON.stringify(names.map((group_name) => ({ group_name }))),
});
const DYNAMIC = { ...roleList('Reader'), ...groupList('staff'), permanently_delete: true };
const QUOTED = "o'brien & co";
/** These tests inject their own lag, and share a mock whose clock starts again for each. See new-tenant.spec.ts. */
const RULES = { ...NEW_TENANT, replicationMs: 0, rateLimits: {} };

describeEngine('azure', new Mocked(), {
  prepare: async (engine) => {
    await engine.update('import/roles/plain', DYNAMIC);
  },
  unanswered: ['rotate-root', 'creds/:role', 'import/root'],
});

describe('azure', () => {
  let engine: OpenEngine;
  let before: ReturnType<AzureDirectory['state']>;

  async function mount(options: EngineOptions = {}): Promise<void> {
    engine = await openEngine(new Mocked(), options);
    azure.nowMs = () => engine.clock.nowMs();
    await engine.update('config', azure.engineConfig);
  }
  beforeEach(async () => {
    cloud = azure;
    Object.assign(azure.rules, RULES);
    for (const all of [
      faults,
      azure.applications,
      azure.principals,
      azure.assignments,
      azure.memberships,
      azure.deletedItems,
    ])
      all.clear();
    const existing = azure.addApplication({ displayName: 'existing' });
    existing.passwordCredentials.push({ keyId: 'foreign', displayName: 'vault-plugin-secrets-azure' });
    before = azure.state();
    await mount();
    await engine.update('roles/dynamic', DYNAMIC);
    await engine.update('roles/existing', { application_object_id: existing.id });
  });
  afterEach(() => engine.close());

  /** Lets the pauses between retries pass. */
  async function waited<T>(work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work]);
    while (!(await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, 1))])))
      await engine.clock.advance(25);
    return work;
  }
  async function pass(ms: number): Promise<void> {
    await waited(engine.idle());
    await engine.clock.advance(ms);
    await waited(engine.idle());
  }

  describe("the mount's own application", () => {
    const addOwn = (): string => {
      const own = Object.assign(azure.addApplication({ displayName: 'own' }), { appId: azure.config.client_id });
      return own.id;
    };

    it('cannot be that of a role', async () => {
      const write = engine.update('roles/own', { application_object_id: addOwn() });
      await expect(write).rejects.toThrow(/^application_object_id: .* the mount's own application/);
      expect(await engine.read('roles/own')).toBeUndefined();
    });

    it('gets no secret by a stored role, and the configuration stays writable', async () => {
      const application_id = azure.config.client_id.toUpperCase();
      await engine.update('import/roles/own', { application_object_id: addOwn(), application_id });
      const state = azure.state();
      await expect(engine.read('creds/own')).rejects.toThrow("the mount's own application");
      expect(azure.state()).toEqual(state);
      await engine.update('config', azure.engineConfig);
      await engine.update('roles/own', { application_object_id: [...azure.applications.keys()][0] });
      expect((await engine.read('creds/own'))?.data?.client_secret).toEqual(expect.any(String));
    });

    it('cannot become that of a role', async () => {
      const { client_id, client_secret } = (await engine.read('creds/existing'))?.data ?? {};
      await expect(engine.update('config', { client_id, client_secret })).rejects.toThrow("client_id: role 'existing'");
      expect((await engine.read('config'))?.data).toMatchObject({ client_id: azure.config.client_id });
      await engine.delete('roles/existing');
      await engine.update('config', { client_id, client_secret });
    });
  });

  it.each([
    ['azure_roles', 'role_name', 'Contributor', 'role_id'],
    ['azure_groups', 'group_name', QUOTED, 'object_id'],
  ])('rejects a name in %s that contradicts its ID', async (list, nameField, name, idField) => {
    const stored = (await engine.read('roles/dynamic'))?.data;
    const [entry] = stored?.[list] as Record<string, string>[];
    const write = (changes: object) =>
      engine.update('roles/dynamic', { [list]: JSON.stringify([{ ...entry, ...changes }]) });
    await expect(write({ [nameField]: name })).rejects.toThrow(`${nameField}: '${name}' contradicts ${idField}`);
    expect((await engine.read('roles/dynamic'))?.data).toEqual(stored);
    await write({ [nameField]: entry?.[nameField]?.toUpperCase() });
    await write({ [nameField]: name, [idField]: '' });
    expect((await engine.read('roles/dynamic'))?.data?.[list]).toMatchObject([{ [nameField]: name }]);
  });

  it("in a copy, issues credentials, and changes no application of the original's", async () => {
    let isCopy = false;
    await engine.close();
    await mount({ system: { takeoverRefusal: () => (isCopy ? badRequest('a copy') : undefined) } });
    await engine.update('roles/kept', { ...DYNAMIC, persist_app: true });
    isCopy = true;
    const ofOriginal = azure.state();
    await expect(engine.update('roles/kept', roleList())).rejects.toThrow('a copy');
    await expect(engine.delete('roles/kept')).rejects.toThrow('a copy');
    await expect(engine.update('rotate-root', {})).rejects.toThrow('a copy');
    await engine.update('roles/dynamic', DYNAMIC);
    await engine.revoke(await engine.read('creds/dynamic'));
    expect(azure.state()).toEqual(ofOriginal);
  });

  it('follows a group that was renamed in Azure', async () => {
    const azure_groups = JSON.stringify((await engine.read('roles/dynamic'))?.data?.azure_groups);
    const [group = {}] = azure.groups;
    Object.assign(group, { displayName: 'crew' });
    await engine
      .update('roles/dynamic', { azure_groups })
      .finally(() => Object.assign(group, { displayName: 'staff' }));
    expect((await engine.read('roles/dynamic'))?.data?.azure_groups).toMatchObject([{ group_name: 'crew' }]);
  });

  it.each([
    ['dynamic', 'denied', '/applications', /POST \/v1.0\/applications: .*403/],
    ['dynamic', 'denied', '/roleAssignments', /roleAssignments.*403: AuthorizationFailed/],
    ['dynamic', 'denied', '/members', /members.*403/],
    ['existing', 'denied', '/applications', /addPassword.*403/],
  ] as const)('ends the rollback of a %s credential although %s at %s', async (role, fault, path, cause) => {
    faults.inject(fault, path, 100);
    await expect(engine.read(`creds/${role}`)).rejects.toThrow(cause);
    await pass(10_000);
    expect(azure.state()).toEqual(before);
    expect(faults.pending).toBe(99);
  });

  it.each([
    ['dynamic', { creatorObjectsMax: 1 }, 'Directory_QuotaExceeded'],
    ['dynamic', { assignmentsMax: 0 }, 'RoleAssignmentLimitExceeded'],
    ['existing', { passwordsMax: 1 }, 'Directory_ResourceSizeExceeded'],
  ])('leaves nothing of a %s credential at the quota %j', async (role, quota, cause) => {
    Object.assign(azure.rules, quota);
    await expect(engine.read(`creds/${role}`)).rejects.toThrow(cause);
    await pass(10_000);
    expect([azure.state(), azure.deletedItems.size]).toEqual([before, 0]);
  });

  it.each([
    ['dynamic', '/applications'],
    ['dynamic', '/roleAssignments'],
    ['existing', '/addPassword'],
  ])('rolls back a %s credential after a lost response of %s, also on a stale replica', async (role, path) => {
    azure.rules.staleReads = 1;
    faults.inject('lost', path);
    await expect(waited(engine.read(`creds/${role}`))).rejects.toMatchObject({ code: 'outside-failed' });
    await pass(10_000);
    expect(azure.state()).toEqual(before);
  });

  it.each(['dynamic', 'existing'])('waits for replicas and conflicts with a %s credential', async (role) => {
    Object.assign(azure.rules, { staleReads: 1, conflicts: 1 });
    await waited(engine.revoke(await waited(engine.read(`creds/${role}`))));
    expect([azure.state(), azure.deletedItems.size]).toEqual([before, 0]);
  });

  it('takes "not found" for a revocation only once replicas have had time', async () => {
    const lease = await engine.read('creds/existing');
    faults.inject('stale', '/applications', 100);
    await expect(waited(engine.revoke(lease))).rejects.toThrow('may not have replicated');
    await pass(300_000);
    await engine.revoke(lease);
  });

  it('ends the credential, and keeps the lease, while an assignment cannot be deleted', async () => {
    const lease = await engine.read('creds/dynamic');
    faults.inject('denied', '/roleAssignments');
    faults.inject('denied', '/members', 100);
    await expect(engine.revoke(lease)).rejects.toThrow(/DELETE .*roleAssignments.*403/);
    expect(azure.principals.size).toBe(0);
    await engine.revoke(lease);
    expect(azure.state()).toEqual(before);
  });

  it.each(['dynamic', 'existing'])('revokes a %s credential in the tenant that the mount has left', async (role) => {
    const lease = await engine.read(`creds/${role}`);
    await pass(300_000);
    cloud = other;
    await engine.update('config', { tenant_id: 'acme.example' });
    // This opens the clients of the new configuration. Only later ones reach the first tenant.
    await engine.update('roles/new', roleList('Reader'));
    cloud = azure;
    await engine.revoke(lease);
    expect([azure.state(), engine.warnings]).toEqual([before, []]);
  });

  it('deletes leased and persisted applications after the configuration', async () => {
    await engine.update('roles/kept', { ...DYNAMIC, persist_app: true });
    const lease = await engine.read('creds/dynamic');
    await engine.delete('config');
    await engine.revoke(lease);
    expect(azure.state()).not.toEqual(before);
    await engine.withType((type, own) => type.deleteAccounts?.(own, engine.mount.signal));
    expect([azure.state(), await engine.read('roles/kept')]).toEqual([before, undefined]);
  });

  it('renews no lease past the expiry of its secret, or without its role', async () => {
    await engine.update('roles/existing', { explicit_max_ttl: 500 });
    const lease = await engine.read('creds/existing');
    await engine.update('roles/existing', { explicit_max_ttl: 0 });
    expect(await engine.renew(lease, 1000)).toMatchObject({ maxTtlSeconds: 500 });
    await engine.delete('roles/existing');
    await expect(engine.renew(lease, 10)).rejects.toThrow("role 'existing' does not exist");
  });

  it.each([
    [{ azure_roles: '{"role_name":"Reader"}' }, 'azure_roles: expected a JSON list'],
    [{ azure_roles: '[{"role_name":"Reader"}]' }, 'expected a scope'],
    [{ azure_roles: `[{"role_name":"Reader","scope":"${scope}/../.."}]` }, 'expected a scope'],
    [{ azure_roles: `[{"role_id":"${scope}","scope":"${scope}"}]` }, 'a role_id that ends with'],
    [{ azure_roles: `[{"role_name":"Reader","scope":"${scope}","Condition":"x"}]` }, 'conditions are not supported'],
    [{ azure_groups: '[{"object_id":7}]' }, 'azure_groups: expected a JSON list'],
    [roleList("x' or roleName eq 'Reader"), 'no role found'],
    [{ application_object_id: `../groups/${String(azure.groups[0]?.id)}` }, 'no application found'],
    [{ application_object_id: '..' }, 'invalid ID'],
  ])('rejects the role %j', async (role, message) => {
    await expect(engine.update('roles/bad', role)).rejects.toThrow(message);
  });

  it.each([
    ['existing', roleList('Reader')],
    ['dynamic', { azure_roles: JSON.stringify([{ role_name: 'Reader', scope, description: 'x' }]) }],
  ])('warns that the %s role ignores %j', async (name, fields) => {
    await engine.update(`roles/${name}`, fields);
    expect(engine.warnings).toContainEqual(expect.stringContaining('no effect'));
  });

  describe('with persist_app', () => {
    beforeEach(() => engine.update('roles/kept', { ...DYNAMIC, persist_app: true }));

    it('changes nothing if a write fails', async () => {
      const state = azure.state();
      faults.inject('lost', '/members');
      await expect(engine.update('roles/kept', { ...roleList('Contributor'), ...groupList(QUOTED) })).rejects.toThrow();
      await pass(10_000);
      expect([azure.state(), faults.pending]).toEqual([state, 0]);
    });

    it('restores the access that was removed in Azure, once', async () => {
      azure.assignments.clear();
      azure.memberships.clear();
      for (let write = 0; write < 2; write++) {
        await pass(300_000);
        await engine.update('roles/kept', DYNAMIC);
        expect([azure.assignments.size, azure.memberships.size]).toEqual([1, 1]);
      }
      expect(engine.warnings).toEqual([]);
    });

    it('names an assignment that it has no record of, and neither adopts nor removes it', async () => {
      const id = `${scope}/providers/Microsoft.Authorization/roleAssignments/forgotten`;
      const [properties = {}] = azure.assignments.values();
      azure.assignments.clear();
      azure.assignments.set(id, properties).set(`${id}-of-another`, { ...properties, principalId: 'another' });
      await pass(300_000);
      const again = engine.update('roles/kept', DYNAMIC);
      await expect(again).rejects.toMatchObject({ status: 400 });
      await expect(again).rejects.toThrow(/^azure_roles: .* 'Reader' .* delete that assignment in Azure/);
      await engine.update('roles/kept', roleList());
      await pass(10_000);
      expect(engine.warnings).toEqual([expect.stringContaining(`'Reader' (${id})`)]);
      expect(azure.assignments.size).toBe(2);
    });

    it('narrows the role, and warns that other access is unknown, if it may not list that', async () => {
      const groups = azure.groups.map(({ id }) => ({ object_id: id }));
      await engine.update('roles/kept', { azure_groups: JSON.stringify(groups) });
      await pass(300_000);
      faults.inject('denied', '/memberOf', 2);
      faults.inject('denied', '/roleAssignments', 2);
      await engine.update('roles/kept', groupList('staff', QUOTED));
      expect(engine.warnings).toEqual([
        expect.stringMatching(/assignments .* unknown: .*403/),
        expect.stringMatching(/memberships .* unknown: .*403/),
      ]);
      expect([azure.assignments.size, azure.memberships.size, faults.pending]).toEqual([1, 2, 1]);
    });

    it('reports and retries a failed withdrawal, and keeps the new access', async () => {
      faults.inject('denied', '/members/' + [...azure.principals.keys()].join());
      await expect(engine.update('roles/kept', groupList(QUOTED))).rejects.toThrow('was stored, but');
      await pass(10_000);
      expect([...azure.memberships]).toEqual([expect.stringContaining(String(azure.groups[1]?.id))]);
    });

    it('keeps a membership that somebody else has added', async () => {
      const foreign = `${String(azure.groups[1]?.id)}/${[...azure.principals.keys()].join()}`;
      azure.memberships.add(foreign);
      await expect(engine.update('roles/kept', groupList(QUOTED))).rejects.toThrow('already in group');
      await engine.update('roles/kept', groupList());
      expect([...azure.memberships]).toEqual([foreign]);
      expect(engine.warnings.at(-1)).toContain(`is a member of '${QUOTED}'`);
    });

    it('deletes only its own application, whose leases can then be revoked', async () => {
      await engine.update('roles/kept', { application_object_id: [...azure.applications.keys()][0] });
      const lease = await engine.read('creds/kept');
      await engine.delete('roles/kept');
      await engine.revoke(lease);
      expect(azure.state()).toEqual(before);
    });

    it('keeps one application of concurrent writes', async () => {
      await Promise.allSettled([1, 2, 3].map(() => engine.update('roles/raced', { ...DYNAMIC, persist_app: true })));
      await pass(10_000);
      expect([azure.principals.size, azure.assignments.size]).toEqual([2, 2]);
    });
  });

  it("uses identity federation, but not the server's identity, in a namespace", async () => {
    await engine.close();
    await mount({ system: { nodeIdentity: () => 'never', identityToken: () => Promise.resolve('jwt') } });
    await engine.update('config', { client_secret: '' });
    await expect(engine.update('roles/r', DYNAMIC)).rejects.toThrow("cannot use the server's identity");
    azure.trusts = (assertion) => assertion === 'jwt';
    await engine.update('config', { identity_token_audience: 'api://AzureADTokenExchange' });
    await engine.update('roles/r', DYNAMIC);
  });

  it('rotates on a schedule, and keeps the new secret when the configuration is reapplied', async () => {
    await engine.update('config', { rotation_period: '1h' });
    await pass(3_600_000);
    await pass(60_000);
    const isRetired = ![...azure.secrets.values()].includes(azure.config.client_secret);
    await engine.update('config', azure.engineConfig);
    await engine.read('creds/dynamic').finally(() => azure.secrets.set('first', azure.config.client_secret));
    expect(isRetired).toBe(true);
    expect((await engine.read('config'))?.data).toHaveProperty('root_password_expiration_date');
  });
});
