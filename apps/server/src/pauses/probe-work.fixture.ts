import { jest } from '@jest/globals';
import type { PauseReason, WorkKind } from '@coffer/core-api';
import { ServiceLifecycle } from '@coffer/node';
import { defineIntent, definePath, defineSecretType, defineTask } from '@coffer/sdk';
import type { EngineType, MountContext, PathTraits, RequestContext, Response } from '@coffer/sdk';
import { PluginRegistry } from '@coffer/sdk-nest';
import { SyncWorld } from '../sync/sync-world.fixture.ts';

type Outcome = readonly [WorkKind, 'runs' | 'stops' | 'warns'];
type Handler = (mount: MountContext, context: RequestContext) => Promise<Response>;

const TASKS = ['scheduled', 'rotation', 'maintenance', 'validation', 'derived-data'] as const;
const DUE_MS = 600_000;

function probeEngine(done: Set<string>): EngineType<MountContext> {
  const help = { synopsis: 'Does work of each kind.', description: '' };
  const tasks = TASKS.map((work) => defineTask(work, { work, run: () => void done.add(work) }));
  const creating = defineIntent('user', { undo: () => undefined });
  const path = (name: string, traits: Pick<PathTraits, 'work'>, handler?: Handler) =>
    definePath(name, {
      ...traits,
      fields: {},
      help,
      update: {
        summary: name,
        handler: (mount: MountContext, _, context) => handler?.(mount, context) ?? { data: {} },
      },
    });
  return {
    help,
    create: (mount) => mount,
    periodic: () => void done.add('periodic'),
    taskTypes: tasks,
    intentTypes: [creating],
    secretTypes: [
      defineSecretType('user', { revoke: (_, { name }: { readonly name: string }) => void done.add(name) }),
    ],
    paths: [
      path('sign', { work: 'credential-signing' }),
      path('export', { work: 'key-use' }),
      path('creds', {}, (_, { outside }) => outside(creating, (begin) => begin({})).then(() => ({ data: {} }))),
      path('connect', {}, ({ system }) => {
        const error = system.connectionRefusal?.();
        return error ? Promise.reject(error) : Promise.resolve({ data: {} });
      }),
      path('schedule', {}, async (mount, { view, nowMs }) => {
        for (const task of tasks) await task.at(mount, view, 'x', nowMs + DUE_MS);
        return { data: {} };
      }),
    ],
  };
}

/** @returns a token that works until its parent is revoked */
async function scheduleWork(world: SyncWorld, done: Set<string>, hold: object): Promise<string> {
  const { engine } = Object.getOwnPropertyDescriptors(PluginRegistry.prototype);
  const probe = probeEngine(done) as EngineType;
  jest.spyOn(PluginRegistry.prototype, 'engine').mockImplementation(function (this: PluginRegistry, kind, name) {
    return name === 'totp' ? probe : engine.value?.call(this, kind, name);
  });
  await world.must('sys/mounts/probe', { type: 'totp', ...hold });
  await world.must('sys/mounts/source', { type: 'kv-v2', ...hold });
  await world.must('sys/auth/approle', { type: 'approle' });
  await world.must('auth/approle/role/app', { role_id: 'app', token_type: 'batch' });
  await world.must('auth/approle/role/app/custom-secret-id', { secret_id: 'secret' });
  await world.must('probe/schedule');
  await world.sync('app', { key: 'old' });
  const inMs = (ms: number): string => new Date(world.clock.nowMs() + ms).toISOString();
  for (const [name, ms] of Object.entries({ 'lease-expiry': DUE_MS, long: 1000 * DUE_MS })) {
    const times = { issue_time: inMs(0), expire_time: inMs(ms) };
    await world.must('sys/leases/import', {
      lease_id: `probe/creds/${name}`,
      type: 'user',
      internal: { name },
      ...times,
    });
  }
  await world.must('sys/auth/token/tune', { max_lease_ttl: '100h' });
  const parent = await world.must('auth/token/create', { ttl: DUE_MS / 1000 });
  return (await world.must('auth/token/create', { ttl: '100h' }, 'update', parent.auth.client_token)).auth.client_token;
}

/** Causes the reason, with a mock in place of replication, and lets the work become due. */
async function cause(world: SyncWorld, reason: PauseReason): Promise<void> {
  jest.spyOn(ServiceLifecycle.prototype, 'effects', 'get').mockReturnValue({
    hasPause: (asked) => asked === reason,
    admit: () => undefined,
    confirm: () => Promise.resolve(),
    probeSecondary: () => Promise.resolve(reason !== 'rotation-postponed'),
  });
  await world.restart(reason === 'sync-paused' ? Uint8Array.of(1, 0) : undefined);
  if (reason !== 'clock-hold') return world.pass(DUE_MS + 1000);
  const nowMs = world.clock.nowMs.bind(world.clock);
  jest.spyOn(world.clock, 'nowMs').mockImplementation(() => nowMs() + 86_400_000);
  await world.pass(61_000);
}

/** What becomes of each kind of work on a whole node, and the errors and warnings of its requests. */
export async function observeWork(reason: PauseReason): Promise<{ outcomes: Outcome[]; messages: string[] }> {
  const world = await SyncWorld.start();
  const done = new Set<string>();
  const messages: string[] = [];
  const ran = (kind: WorkKind, hasRun: boolean): Outcome => [kind, hasRun ? 'runs' : 'stops'];
  const request = async (kind: WorkKind, path: string, data = {}): Promise<Outcome> => {
    const { status, errors, warnings } = await world.call(path, data);
    messages.push(...(status < 300 ? (warnings ?? []) : errors));
    return warnings?.length ? [kind, 'warns'] : ran(kind, status < 300);
  };
  try {
    const child = await scheduleWork(world, done, reason === 'import-hold' ? { import_hold: 'vault' } : {});
    await cause(world, reason);
    await world.must('source/data/new', { data: { key: 'value' } });
    await world.association('set', 'new', { mount: 'source' });
    await world.pass(1000);
    const outcomes = [
      ...[...TASKS, 'lease-expiry' as const].map((kind) => ran(kind, done.has(kind))),
      // A takeover is no reason to pause the periodic work of a built-in engine.
      ran(reason === 'takeover-pending' ? 'expiry' : 'scheduled', done.has('periodic')),
      ran('sync', 'new-key' in world.store.values),
      ran('token-expiry', (await world.call('auth/token/lookup-self', {}, 'read', child)).status === 403),
      ran('load-balancing', (await world.call('sys/health', {}, 'read')).status === 200),
      await request('lease-request', 'sys/leases/revoke', { lease_id: 'probe/creds/long', sync: true }),
      await request('external-call', 'probe/creds'),
      // Nor does it close connections, which new leases need.
      await request(reason === 'takeover-pending' ? 'validation' : 'external-call', 'probe/connect'),
      await request('credential-signing', 'probe/sign'),
      await request('key-use', 'probe/export'),
      await request('issuance', 'auth/token/create', { type: 'batch', policies: ['default'] }),
      await request('issuance', 'auth/approle/login', { role_id: 'app', secret_id: 'secret' }),
    ];
    return { outcomes, messages };
  } finally {
    await world.close();
  }
}
