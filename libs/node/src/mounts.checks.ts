import type { Finding, MountEntry } from '@coffer/core-api';
import { pendingRotations } from '@coffer/core-mounts';
import { ReadOnlyMountView, storagePrefixOf } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { EngineType, ReadableView } from '@coffer/sdk';
import type { NodeCondition } from './conditions/node-subject.ts';
import { ROTATION_GRACE_MS, productionCheck } from './conditions/production-check.ts';
import type { NodeServices } from './services.ts';

interface StoredMount {
  readonly entry: MountEntry;
  readonly type: EngineType;
  readonly view: ReadableView;
}

/** The paths of its findings are relative to the mount. */
type Inspect = (mount: StoredMount, services: NodeServices, nowMs: number) => Promise<readonly Finding[]>;

/** Reads only storage, so that it loads no namespace. */
export const inEachMount =
  (inspect: Inspect): NodeCondition['detect'] =>
  async ({ life, parts: { clock } }, within) => {
    const services = life.unsealed();
    const findings: Finding[] = [];
    for await (const entry of services.namespaces.mountsWithin(within)) {
      const type = await services.mounts.typeOf(entry);
      if (!type) continue;
      const view = new ReadOnlyMountView(services.barrier, storagePrefixOf(entry));
      for (const finding of await inspect({ entry, type, view }, services, clock.nowMs()))
        findings.push({ ...finding, namespace: entry.namespace, path: prefixOf(entry) + (finding.path ?? '') });
    }
    return findings;
  };

export const mountChecks: readonly NodeCondition[] = [
  productionCheck('password-mfa', 'namespace', 'access', {
    title: 'Password logins require MFA',
    effect: 'A stolen password is enough to log in.',
    remedy: "Enroll the users in an MFA method. Then add a login enforcement for the mount's accessor or type.",
    detect: inEachMount(async ({ entry, type }, { mfa, barrier }) => {
      if (entry.table !== 'auth' || !type.paths.some(({ login, fields }) => login && 'password' in fields)) return [];
      const { rules } = await mfa.inForce(barrier, entry.namespace);
      const isCovered = rules.some(
        (one) => one.accessors.includes(entry.accessor) || one.mountTypes.includes(entry.type),
      );
      return isCovered ? [] : [{ message: `No login enforcement covers all users of ${entry.accessor}.` }];
    }),
  }),
  productionCheck('rotations', 'namespace', 'certificates-and-rotation', {
    title: 'No scheduled rotation is more than an hour overdue',
    effect: 'A credential or key stays in use for longer than configured.',
    remedy: "Fix what fails or pauses it: see the conditions and the active node's log. It is retried automatically.",
    detect: inEachMount(async ({ entry, type }, { barrier }, nowMs) => {
      const pending = await pendingRotations(barrier, entry.uuid, type, nowMs);
      const times = pending.filter((ms) => ms < nowMs - ROTATION_GRACE_MS);
      const [sinceMs] = times;
      if (sinceMs === undefined) return [];
      return [{ sinceMs, message: `${String(times.length)} overdue, since ${new Date(sinceMs).toISOString()}.` }];
    }),
  }),
  productionCheck('root-rotation', 'namespace', 'certificates-and-rotation', {
    title: 'Root credentials are rotated on a schedule',
    effect: 'Whoever has seen the credential can use it until someone rotates it.',
    remedy:
      'Make sure that nothing else uses the credential. Its rotation is rejected while another connection, role or ' +
      'mount has the same account, so give each its own first. Then set rotation_period or rotation_schedule, ' +
      'and unset disable_automated_rotation. Terraform drops these settings unless the cluster reports +ent.',
    detect: inEachMount(async ({ type: { taskTypes = [] }, view }) => {
      const paths = await Promise.all(taskTypes.map(async (task) => (await task.unscheduled?.(view)) ?? []));
      return paths.flat().map((path) => ({ path, message: 'The root credential has no active rotation schedule.' }));
    }),
  }),
];
