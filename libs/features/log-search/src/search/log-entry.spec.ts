import type { AuditEvent, MountEntry } from '@coffer/core-api';
import { event, started } from '@coffer/core-audit/audit-world.fixture';
import { mountPointOf, outcomeOf, shownOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

it.each(['', 'team/'])('finds a sign-in that failed in the namespace %j: refused, and by nobody', async (path) => {
  const { audit, enable, device } = await started();
  await enable('a');
  const namespace = { id: 'n', path };
  const mount = { ...event().mount, table: 'auth', path: 'userpass/', namespace } as MountEntry;
  const request = { ...event().request, namespace, token: undefined };
  const failed: AuditEvent = event({ request, mount, token: undefined, needsNoToken: true, error: 'wrong password' });
  await audit.response(failed);
  const entry = JSON.parse(device('a').lines[0] ?? '') as LogEntry;
  expect([entry.auth, entry.request?.mount_point]).toEqual([{ token_type: 'default' }, `${path}auth/userpass/`]);
  expect([outcomeOf(entry), mountPointOf(entry), shownOf(entry).auth]).toEqual([
    'refused',
    'auth/userpass/',
    undefined,
  ]);
});

it('reads the mounts of older lines, which have no namespace before them', () => {
  const request = { mount_point: 'kv/', namespace: { path: 'team/' } };
  expect(mountPointOf({ request })).toBe('kv/');
});
