/* One rotation would leave the password of an alternating user valid, so a removal replaces both itself. */
import type { Subrequest } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import { rotatePathOf, targetsOf } from '../exposed-targets.ts';
import type { Trace } from '../incident-service.ts';
import type { OpenSessions } from '../open-sessions.ts';
import { redacted } from '../redaction.ts';
import { rotateLeakedRole, rotationFor, servedPasswordsOf } from '../role-rotation.ts';
import type { LeakedRole } from '../role-rotation.ts';
import type { Step } from './removal.ts';

/** A standby may have logged the read by a clock that is behind. */
const CLOCK_SKEW_MS = 60_000;
const DETAIL = 'both users get new passwords, and their sessions end: clients fail until they read the role again';

async function needsRotation(role: LeakedRole): Promise<boolean> {
  const served = await servedPasswordsOf(role.mount, role.name);
  if (!served || served.digests.length < 2) return false;
  const earlier = await rotationFor(role);
  if (earlier) return earlier.sessions?.remaining !== undefined;
  return served.sinceMs <= role.readMs + CLOCK_SKEW_MS;
}

/** Returns a step for each role with alternating users of which the person has read a password that is still valid. */
export async function alternatingRoleSteps(
  { investigation, findings }: Trace,
  sessions: OpenSessions,
): Promise<Step[]> {
  // A rotation would send the new passwords to a sync destination that the person set up.
  const syncedRows = findings.static_roles.filter(({ status, remedy }) => status === 'pending' && remedy !== undefined);
  const synced = new Set(syncedRows.map(({ namespace, path }) => namespace + path));
  const steps: Step[] = [];
  for (const { namespace, path, mount, name, readMs } of (await targetsOf(investigation)).roles) {
    const role = mount && { mount, name, readMs };
    if (!role || synced.has(namespace.path + path) || !(await needsRotation(role))) continue;
    const run = async (subrequest: Subrequest): Promise<void> => {
      const found = await rotateLeakedRole(role, subrequest, sessions);
      sessions.note(namespace.path + path, found);
      if (found.remaining) throw badRequest(`its passwords are replaced, but ${found.remaining}`);
    };
    const request = { namespace, path: role.mount.prefix + rotatePathOf(name) };
    const row = { type: 'static-role', namespace, id: path, name: redacted(path, investigation), detail: DETAIL };
    steps.push({ ...row, list: 'access', request, run });
  }
  return steps;
}
