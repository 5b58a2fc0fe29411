/* The azure and gcp engines delete what these translations name, so they must name nothing that is in use. */
import { azure } from './azure.ts';
import { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';
import { gcp } from './gcp.ts';
import type { MountTranslator, OldMount } from './mount.ts';
import { Moved } from './moved.ts';

const TIME = '2020-01-01T00:00:00Z';
const lease = (internal_data: object) => ({
  'sys/expire/id/m/creds/1': { lease_id: 'm/creds/1', issue_time: TIME, expire_time: TIME, secret: { internal_data } },
});

/** @returns the bodies by their paths, with `left` for what stays behind */
async function translate(
  translator: MountTranslator,
  stored: Readonly<Record<string, object>>,
): Promise<[string, unknown][]> {
  const get = (key: string) => Promise.resolve(stored[key] && Buffer.from(JSON.stringify(stored[key])));
  const entries = new Entries({ keys: Object.keys(stored).sort(), get, close: () => Promise.resolve() });
  const mount = { table: 'mounts', path: 'm/' } as OldMount;
  const all: Found[] = await Array.fromAsync(translator.translate(entries, mount, new Moved(), entries));
  return all.map((found) =>
    'left' in found ? ['left', found.left] : [String((found as Step).path), (found as Step).body],
  );
}

describe('azure', () => {
  const rollback = (type: string, data: object) => ({ type, data, created_at: 1 });
  const objects = (...all: object[]) => ['sys/leases/import', { internal: { objects: all } }];

  it('rolls back only the applications and assignments that no role or lease has', async () => {
    const found = await translate(azure, {
      'roles/a': {
        persist_app: true,
        application_object_id: 'of-role',
        role_assignment_ids: ['/s/roleAssignments/g1'],
      },
      ...lease({ secret_type: 'service_principal', app_object_id: 'of-lease' }),
      'wal/1': rollback('appCreate', { AppObjID: 'of-role' }),
      'wal/2': rollback('appCreate', { AppObjID: 'of-lease' }),
      'wal/3': rollback('appCreate', { AppObjID: 'orphan' }),
      'wal/4': rollback('appRoleAssign', {
        AssignmentIDs: ['g1', 'g2'],
        AzureRoles: [{ scope: '/s' }, { scope: '/t' }],
      }),
      'wal/5': rollback('rotateRootCreds', {}),
    });
    expect(found.slice(2)).toMatchObject([
      objects({ kind: 'application', id: 'orphan' }),
      objects({ kind: 'assignment', id: '/t/providers/Microsoft.Authorization/roleAssignments/g2' }),
      ['left', 'unfinished operations'],
    ]);
  });

  it.each([
    ['static_service_principal', [{ kind: 'password', id: 'key', application: 'app' }]],
    [
      'service_principal',
      [
        { kind: 'assignment', id: 'ra' },
        { kind: 'membership', id: 'group/sp' },
        { kind: 'principal', id: 'sp' },
        { kind: 'application', id: 'app' },
      ],
    ],
  ])('lets a lease of the type %s remove only what it created', async (secret_type, expected) => {
    const old = {
      app_object_id: 'app',
      sp_object_id: 'sp',
      key_id: 'key',
      role_assignment_ids: ['ra'],
      group_membership_ids: ['group'],
    };
    expect(await translate(azure, lease({ secret_type, ...old }))).toMatchObject([objects(...expected)]);
  });

  it('takes the new client secret of an unfinished rotation, and names the former one', async () => {
    const config = {
      client_secret: 'old',
      client_secret_key_id: 'k1',
      new_client_secret: 'new',
      new_client_secret_key_id: 'k2',
    };
    expect(await translate(azure, { config })).toMatchObject([
      ['m/config', { client_secret: 'new' }],
      ['m/import/root', { key_id: 'k2' }],
      ['left', 'former client secrets'],
    ]);
  });

  it("keeps a role's limits", async () => {
    const role = { ttl: 60e9, max_ttl: 120e9, explicit_max_ttl: 180e9 };
    expect(await translate(azure, { 'roles/a': role })).toMatchObject([
      ['m/import/roles/a', { ttl: 60, max_ttl: 120, explicit_max_ttl: 180 }],
    ]);
  });
});

describe('gcp', () => {
  const account = (EmailOrId: string) => ({ Project: 'p', EmailOrId });
  const rollback = (data: object) => ({ data, created_at: 1 });

  it('cleans up only the accounts, keys and bindings that no roleset has, and no roles of unknown origin', async () => {
    const found = await translate(gcp, {
      'roleset/a': { AccountId: account('used'), TokenGen: { KeyName: 'keys/used', B64KeyJSON: '' } },
      'wal/1': rollback({ Id: account('used') }),
      'wal/2': rollback({ ServiceAccountName: 'used', KeyName: 'keys/used' }),
      'wal/3': rollback({ AccountId: account('used'), Resource: 'r', Roles: ['x'] }),
      'wal/4': rollback({ Id: account('orphan') }),
      'wal/5': rollback({ ServiceAccountName: 'used', KeyName: 'keys/former' }),
      'wal/6': rollback({ AccountId: account('static'), Resource: 'r', RolesAdded: ['x'] }),
    });
    expect(found.slice(1)).toMatchObject([
      ['m/import/cleanup/4', { type: 'service_account', name: 'projects/p/serviceAccounts/orphan' }],
      ['m/import/cleanup/5', { type: 'key', name: 'keys/former' }],
      ['left', 'the rollback of the roles of static on r'],
    ]);
  });

  it("keeps a lease's key, and says that a static account's bindings will stay", async () => {
    const found = await translate(gcp, {
      'static-account/a': { ...account('app'), Bindings: { r: { 'roles/viewer': {} } } },
      ...lease({ secret_type: 'service_account_key', key_name: 'keys/1', static_account: 'a' }),
    });
    expect(found).toMatchObject([
      [
        'm/import/static-account/a',
        { service_account_email: 'app', bindings: '{"resource":{"r":{"roles":["roles/viewer"]}}}' },
      ],
      ['left', "the removal of static accounts' IAM bindings"],
      ['sys/leases/import', { internal: { kind: 'static-account', name: 'a', keyName: 'keys/1' } }],
    ]);
  });
});
