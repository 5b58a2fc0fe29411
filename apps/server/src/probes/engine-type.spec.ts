import { RequestError, defineIntent, definePath, defineSecretType, defineTask, field } from '@coffer/sdk';
import type {
  AuthMethodType,
  EngineType,
  LoginAuth,
  MountContext,
  MountFinding,
  PluginInfo,
  ReadableView,
  Response,
} from '@coffer/sdk';
import { PROBED_LOGIN, probedNode } from './probed-node.fixture.ts';

/** A mount of the probing type. */
interface Probe {
  readonly mount: MountContext;
}

/** What the core has called, with what it told. */
const calls: string[] = [];
const called = async (call: string): Promise<void> => {
  for (let tries = 0; !calls.includes(call); tries++) {
    if (tries === 500) throw new Error(`${call} was not called, but ${calls.join()}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
};

const lent = defineSecretType('lent', {
  revoke: (_: Probe, { id }: { readonly id: string }) => void calls.push(`revoked ${id}`),
});
const making = defineIntent('making', {
  undo: (_: Probe, { id }: { readonly id: string }) => void calls.push(`undone ${id}`),
});
const reminding = defineTask('reminding', { run: (_: Probe, name) => void calls.push(`reminded of ${name}`) });

const described = { effect: 'Nothing.', remedy: 'Delete it.', runbook: '' };
const ITEM_WRITTEN = { ...described, code: 'item-written', severity: 'warning' } as const;
const NO_ITEM = { ...described, code: 'no-item', severity: 'advice', title: 'No item is written' } as const;

async function findItem(view: ReadableView): Promise<readonly MountFinding[]> {
  return (await view.get('item')) ? [{ path: 'item', message: 'It is written.' }] : [];
}

const secretType: EngineType<Probe> = {
  help: { synopsis: 'Tells of each call.', description: '' },
  paths: [
    definePath('item', {
      fields: {},
      help: { synopsis: 'An item.' },
      read: { summary: 'Read', handler: ({ mount }: Probe): Response => ({ data: { at: mount.path() } }) },
      update: { summary: 'Write', handler: (_, _fields, { view }) => void view.putJson('item', 1) },
    }),
    definePath('roles/:name', {
      fields: { name: field.name('A name.') },
      help: { synopsis: 'A role.' },
      update: { summary: 'Write', handler: (_, { name }, { view }) => void view.putJson(`role/${name}`, 1) },
    }),
    definePath('lent', {
      fields: {},
      help: { synopsis: 'Lends something.' },
      read: { summary: 'Lend', runs: 'active', handler: () => ({ data: {}, secret: lent.grant({ id: '1' }) }) },
    }),
    definePath('made', {
      fields: {},
      help: { synopsis: 'Begins something, and does not finish it.' },
      update: {
        summary: 'Begin',
        handler: async ({ mount }: Probe): Promise<undefined> => {
          await making.record(mount, { id: '2' });
        },
      },
    }),
    definePath('reminder', {
      fields: {},
      help: { synopsis: 'Reminds of something at once.' },
      update: {
        summary: 'Remind',
        handler: async ({ mount }: Probe, _, { view, nowMs }): Promise<undefined> => {
          await reminding.at(mount, view, 'tea', nowMs);
        },
      },
    }),
  ],
  secrets: {
    prefix: 'kept/',
    listPath: (folder) => folder,
    readPaths: (name) => [name],
    reads: (name) => [{ operation: 'read', path: name, data: {} }],
    deletePath: (name) => name,
    writes: (name) => [{ path: name, data: {} }],
    events: { written: 'probe/write', removed: 'probe/delete' },
    take: (_, name) =>
      name === 'tea'
        ? { versions: [{ version: 1, createdMs: 0, deletedMs: 0, destroyed: false, data: {} }], customMetadata: null }
        : undefined,
    put: (_, name) => void calls.push(`put ${name}`),
    remove: () => undefined,
  },
  secretTypes: [lent],
  intentTypes: [making],
  taskTypes: [reminding],
  roles: [
    { records: { prefix: 'role/' }, folder: 'roles/', usedBy: /^lent$/, ownsAccount: (_, name) => name === 'owner' },
  ],
  conditions: [
    { info: ITEM_WRITTEN, detect: ({ mount }) => findItem(mount.view) },
    { info: NO_ITEM, inspect: findItem },
  ],
  forOptions: ({ form = '' }) =>
    form === 'newer' ? (newerType as unknown as EngineType) : (secretType as unknown as EngineType),
  checkOptions({ form = '' }) {
    if (!['', 'newer'].includes(form)) throw new RequestError('bad-request', 'form must be newer');
  },
  create: (mount) => ({ mount }),
  start(_, signal) {
    calls.push('started');
    signal.addEventListener('abort', () => calls.push('start over'));
  },
  stop: () => void calls.push('stopped'),
  cleanUp: async ({ mount }) => void calls.push(`cleaned up with ${String((await mount.view.list('')).length)} keys`),
  invalidate: (_, key) => void calls.push(`invalidated ${key}`),
  invalidateAll: () => void calls.push('invalidated all'),
  periodic: () => void calls.push('a minute'),
};

let upgraded = Promise.withResolvers<void>();

/** Serves mounts of the other type once their data is of its form. */
const newerType: EngineType<null> = {
  help: secretType.help,
  paths: [
    definePath('item', {
      fields: {},
      help: { synopsis: 'An item.' },
      read: { summary: 'Read', handler: () => ({ data: { form: 'newer' } }) },
    }),
  ],
  create: () => null,
  dataVersion: 2,
  upgrade: () => upgraded.promise,
  upgradeNotice: 'the items are brought over',
};

const login = (name: string): LoginAuth => ({
  ...PROBED_LOGIN,
  displayName: name,
  alias: { name: name.toLowerCase() },
});

/** It keeps something for each token, so that it knows the caller's by more than its accessor. */
const aloneType: EngineType<null> = {
  help: { synopsis: 'There once.', description: '' },
  paths: [
    definePath('accessor', {
      fields: {},
      help: { synopsis: 'Whether the caller is known by its accessor.' },
      read: {
        summary: 'Ask',
        handler: (_: null, _fields, { caller }): Response => ({
          data: { isCallers: caller?.saltedTokenId === caller?.accessor },
        }),
      },
    }),
  ],
  create: () => null,
  periodic: () => void calls.push('a minute of maintenance'),
  periodicWork: 'maintenance',
};

/** Users of this type are locked out, as those of `userpass`, whose name it has. */
const authType: AuthMethodType<null> = {
  help: { synopsis: 'Logs in who says yes.', description: '' },
  paths: [
    definePath('login/:name', {
      fields: { name: field.name('A name.'), answer: field.string('yes or no.') },
      help: { synopsis: 'Logs in.' },
      unauthenticated: true,
      login: true,
      update: {
        summary: 'Log in',
        handler: (_: null, { name, answer }): Response => {
          if (answer !== 'yes') throw new RequestError('invalid-credentials');
          return { login: login(name) };
        },
      },
    }),
  ],
  create: () => null,
  renewLogin: () => {
    throw new RequestError('bad-request', 'the method renews nobody');
  },
  importLogin: (_, { name }) => {
    throw new RequestError('bad-request', `the method rejects the login of ${String(name)}`);
  },
  loginAlias: (_, { name }) => String(name).toLowerCase(),
  aliasName: (name) => name.toLowerCase(),
};

const impliedOptions = { 'probe-newer': { form: 'newer' } };
const node = await probedNode(
  {
    info: {
      kind: 'secret',
      names: ['probe', 'probe-newer'],
      impliedOptions,
      alwaysBuiltIn: true,
      databases: ['probe-database-plugin'],
      conditions: [ITEM_WRITTEN, NO_ITEM],
    },
    type: secretType as unknown as EngineType,
  },
  {
    info: { kind: 'secret', names: ['alone'], singleton: { description: 'there by itself', ownedByTokens: true } },
    type: aloneType as unknown as EngineType,
  },
  { info: { kind: 'auth', names: ['userpass'] }, type: authType as unknown as EngineType },
);
afterAll(() => node.close());

let count = 0;
/** @returns the path of a new mount */
async function mount(type = 'probe', more: object = {}): Promise<string> {
  const path = `m${String((count += 1))}`;
  const { status, text } = await node.ask('POST', `sys/mounts/${path}`, { type, ...more });
  expect([status, text]).toEqual([204, '']);
  calls.length = 0;
  return path;
}

async function authMount(): Promise<string> {
  const path = `a${String((count += 1))}`;
  expect((await node.ask('POST', `sys/auth/${path}`, { type: 'userpass' })).status).toBe(204);
  return path;
}

const unmount = (path: string) => node.ask('DELETE', `sys/mounts/${path}`);

async function itemCheck(): Promise<Readonly<Record<string, unknown>> | undefined> {
  const { data } = await node.ask('GET', 'sys/checks');
  return (data?.checks as readonly Readonly<Record<string, unknown>>[]).find(({ code }) => code === 'no-item');
}

/** From a mount of older data to a newer type. */
async function upgrade(): Promise<void> {
  const path = await mount();
  upgraded = Promise.withResolvers();
  const tuned = node.ask('POST', `sys/mounts/${path}/tune`, { options: { form: 'newer' } });
  for (;;) {
    const { status, body } = await node.ask('GET', `${path}/item`);
    // The former type may serve until the change is known.
    if (status === 200) continue;
    expect([status, body.errors]).toEqual([400, ['the items are brought over']]);
    break;
  }
  upgraded.resolve();
  expect((await tuned).status).toBe(204);
  expect((await node.ask('GET', `${path}/item`)).data).toEqual({ form: 'newer' });
}

/** Takes the five seconds for which a request waits: once for all that it shows. */
let upgrading: Promise<void> | undefined;
const upgradeOnce = (): Promise<void> => (upgrading ??= upgrade());

/**
 * Each member is seen to be called, or to do something. The compiler refuses one that has no probe. `loginRole` is for
 * quotas of a role: nobody asks it before there are any.
 */
// `records` is probed by record-kinds.spec.ts, the specs of restores, and e2e/replication.
// `migrations` takes old data: ../upgrade/upgrade-window.spec.ts probes it.
// `loginGrants` takes users and their tokens: login-warnings.spec.ts probes it.
// `clientNameKey` takes a deleted role: client-names.spec.ts probes it.
// `renewsLocally` changes no response: renew.path.spec.ts probes it.
// `externalSessions` takes a database: e2e/engines/database-sessions.test.mjs probes it.
// `externalAccounts` takes several mounts: ../shared-accounts.spec.ts probes it.
// Of `roles`, ../usage/roles.spec.ts probes `usedBy`, and ../incident-static-roles.spec.ts probes `credentials`.
// `syncSource` takes a destination: the specs in ../sync probe it.
// `deleteAccounts` takes a cloud: e2e/vault/gcp-engine.test.mjs probes it.
const TYPE_PROBES: Readonly<
  Record<
    Exclude<
      keyof AuthMethodType,
      | 'loginGrants'
      | 'migrations'
      | 'clientNameKey'
      | 'loginRole'
      | 'deleteAccounts'
      | 'records'
      | 'syncSource'
      | 'externalSessions'
      | 'externalAccounts'
      | 'renewsLocally'
    >,
    () => Promise<void>
  >
> = {
  async help() {
    expect((await node.ask('GET', `${await mount()}/?help=1`)).body.help).toContain('Tells of each call.');
  },
  async paths() {
    const path = await mount();
    expect((await node.ask('GET', `${path}/item`)).status).toBe(200);
    expect((await node.ask('GET', `${path}/other`)).status).toBe(404);
  },
  async secretTypes() {
    const { body } = await node.ask('GET', `${await mount()}/lent`);
    expect((await node.ask('PUT', 'sys/leases/revoke', { lease_id: body.lease_id, sync: true })).status).toBe(204);
    expect(calls).toContain('revoked 1');
  },
  async intentTypes() {
    const path = await mount();
    expect((await node.ask('POST', `${path}/made`)).status).toBe(204);
    await unmount(path);
    expect(calls).toContain('undone 2');
  },
  async taskTypes() {
    expect((await node.ask('POST', `${await mount()}/reminder`)).status).toBe(204);
    await called('reminded of tea');
  },
  async secrets() {
    const path = await mount();
    const { status, data } = await node.ask('POST', 'sys/secrets/copy', { from: `${path}/tea`, to: `${path}/cup` });
    expect([status, data?.secrets]).toEqual([200, [{ from: `${path}/tea`, to: `${path}/cup`, versions: 1 }]]);
    expect(calls).toContain('put cup');
  },
  async conditions() {
    const path = await mount();
    await node.ask('POST', `${path}/item`);
    const found = { path: `${path}/item`, message: 'It is written.' };
    const { data } = await node.ask('GET', 'sys/conditions');
    expect(data?.conditions).toContainEqual(expect.objectContaining({ ...found, code: 'item-written' }));
    expect((await itemCheck())?.findings).toContainEqual(expect.objectContaining(found));
  },
  async roles() {
    const path = await mount();
    for (const name of ['owner', 'other']) await node.ask('POST', `${path}/roles/${name}`);
    const { text } = await node.ask('POST', 'sys/dependents', { path: `sys/mounts/${path}` });
    expect(text).toContain(`${path}/roles/owner`);
    expect(text).not.toContain('roles/other');
  },
  async forOptions() {
    upgraded.resolve();
    const path = await mount('probe', { options: { form: 'newer' } });
    expect((await node.ask('GET', `${path}/item`)).data).toEqual({ form: 'newer' });
  },
  async checkOptions() {
    const { status, body } = await node.ask('POST', 'sys/mounts/refused', { type: 'probe', options: { form: 'odd' } });
    expect([status, body.errors]).toEqual([400, ['form must be newer']]);
  },
  async create() {
    const path = await mount();
    expect((await node.ask('GET', `${path}/item`)).data).toEqual({ at: `${path}/` });
  },
  dataVersion: upgradeOnce,
  upgrade: upgradeOnce,
  upgradeNotice: upgradeOnce,
  async start() {
    const path = await mount();
    await node.ask('POST', `sys/mounts/${path}/tune`, { options: { form: 'newer' } });
    await called('start over');
  },
  async stop() {
    await unmount(await mount());
    expect(calls).toContain('stopped');
  },
  async cleanUp() {
    const path = await mount();
    await node.ask('POST', `${path}/item`);
    await unmount(path);
    expect(calls).toContain('cleaned up with 1 keys');
  },
  async invalidate() {
    await node.ask('POST', `${await mount()}/item`);
    await called('invalidated item');
  },
  async invalidateAll() {
    await mount();
    node.replaceState();
    await called('invalidated all');
  },
  async periodic() {
    await mount();
    node.minute();
    await called('a minute');
  },
  async periodicWork() {
    await mount();
    node.time.errorMs = 86_400_000;
    node.minute();
    await called('a minute of maintenance').finally(() => (node.time.errorMs = 0));
    expect(calls).not.toContain('a minute');
  },
  async renewLogin() {
    const { body } = await node.ask('POST', `auth/${await authMount()}/login/ann`, { answer: 'yes' }, { token: '' });
    const token = (body.auth as { readonly client_token: string }).client_token;
    const renewed = await node.ask('POST', 'auth/token/renew-self', {}, { token });
    expect([renewed.status, renewed.body.errors]).toEqual([400, ['the method renews nobody']]);
  },
  async importLogin() {
    const path = `auth/${await authMount()}/login/ann`;
    const token = { id: 'old', accessor: 'old', path, expire_time: '2100-01-01T00:00:00Z', login: { name: 'ann' } };
    const { status, body } = await node.ask('POST', 'auth/token/import', token);
    expect([status, body.errors]).toEqual([400, ['the method rejects the login of ann']]);
  },
  async loginAlias() {
    const path = await authMount();
    const tuning = { user_lockout_config: { lockout_threshold: 1 } };
    expect((await node.ask('POST', `sys/auth/${path}/tune`, tuning)).status).toBe(204);
    const attempt = async (name: string, answer: string) =>
      (await node.ask('POST', `auth/${path}/login/${name}`, { answer }, { token: '' })).status;
    expect([await attempt('ann', 'no'), await attempt('ANN', 'yes'), await attempt('bob', 'yes')]).toEqual([
      400, 403, 200,
    ]);
  },
  async aliasName() {
    const path = await authMount();
    const { data: entity } = await node.ask('POST', 'identity/entity', { name: `e-${path}` });
    const { data: auths } = await node.ask('GET', 'sys/auth');
    const { accessor } = auths?.[`${path}/`] as { readonly accessor: string };
    const alias = { name: 'ANN', canonical_id: entity?.id, mount_accessor: accessor };
    expect((await node.ask('POST', 'identity/entity-alias', alias)).status).toBe(200);
    const { body } = await node.ask('POST', `auth/${path}/login/ann`, { answer: 'yes' }, { token: '' });
    expect(body.auth).toMatchObject({ entity_id: entity?.id });
  },
};

const INFO_PROBES: Readonly<Record<keyof PluginInfo, () => Promise<void>>> = {
  async kind() {
    const { data } = await node.ask('GET', 'sys/plugins/catalog');
    expect([data?.secret, data?.auth]).toEqual([expect.arrayContaining(['probe']), ['userpass']]);
    expect((await node.ask('POST', 'sys/auth/x', { type: 'probe' })).status).toBe(400);
  },
  async names() {
    upgraded.resolve();
    const path = await mount('probe-newer');
    expect((await node.ask('GET', `sys/mounts/${path}`)).data).toMatchObject({ type: 'probe' });
  },
  async impliedOptions() {
    upgraded.resolve();
    const path = await mount('probe-newer');
    expect((await node.ask('GET', `sys/mounts/${path}`)).data).toMatchObject({ options: { form: 'newer' } });
  },
  async singleton() {
    expect((await node.ask('GET', 'sys/mounts/alone')).data).toMatchObject({ description: 'there by itself' });
    expect((await node.ask('POST', 'sys/mounts/x', { type: 'alone' })).status).toBe(400);
    expect((await node.ask('GET', 'alone/accessor')).data).toEqual({ isCallers: false });
  },
  async alwaysBuiltIn() {
    const { body } = await node.ask('POST', 'sys/mounts/x', { type: 'probe', plugin_version: 'v1.0.0' });
    expect(body.errors).toEqual([expect.stringContaining('cannot select non-builtin version')]);
  },
  async conditions() {
    expect(await itemCheck()).toMatchObject({ title: 'No item is written', remedy: 'Delete it.' });
  },
  async databases() {
    const { data } = await node.ask('GET', 'sys/plugins/catalog');
    expect(data?.database).toEqual(['probe-database-plugin']);
  },
};

describe('the members of a type', () => {
  it.each(Object.entries(TYPE_PROBES))('%s is kept', (_, run) => run());
});

describe('what a plugin says of itself', () => {
  it.each(Object.entries(INFO_PROBES))('%s is kept', (_, run) => run());
});
