import type { Condition } from '../../conditions/use-conditions.ts';
import { causesOf, healthOf, lastSyncOf, targetOf } from './sync-health.ts';
import type { Copy, Status } from './sync-health.ts';

const copy = (status: string, error = '', name = ''): Copy =>
  ({ sync_status: status, last_error: error, external_name: name, updated_at: '1970-01-01T00:00:01Z' }) as Copy;
const SYNCED = copy('SYNCED');
const FAILED = copy('CLIENT_SIDE_ERROR', 'expired');

it.each<[Partial<Status> | undefined, string, string]>([
  [{}, '', 'good Synced'],
  [{ copies: [] }, '', 'idle No secrets yet'],
  [{ copies: [SYNCED, FAILED], paused_reason: 'expired' }, '', 'bad 1 of 2 copies failing'],
  [{ paused_reason: 'disabled' }, '', 'bad Sync is paused'],
  [{ copies: [SYNCED, copy('PENDING')] }, '', 'warn Pending'],
  [{ copies: [SYNCED, copy('OF_A_LATER_RELEASE')] }, '', 'warn Unknown'],
  [{ next: 'more' }, '', 'warn Not fully checked'],
  [{ warnings: ['omitted'] }, '', 'warn Not fully checked'],
  [{ next: 'more' }, 'sync-failing', 'bad Failing'],
  [{}, 'owner-lost-access', 'warn Owner lost access'],
  [{}, 'node-unreachable', 'warn Unknown'],
  [undefined, '', 'warn Unknown'],
  [undefined, 'sync-failing', 'bad Failing'],
])('rates %j with the condition "%s" as %s', (fields, code, expected) => {
  const status = fields && { copies: [SYNCED], paused_reason: '', next: null, warnings: [], ...fields };
  expect(healthOf(status, code ? [{ code, path: 'its own' } as Condition] : []).join(' ')).toBe(expected);
});

it('does not take a failure for a sync', () => {
  expect([lastSyncOf([FAILED]), lastSyncOf([FAILED, SYNCED])]).toEqual([0, 1000]);
});

it('groups errors by their cause', () => {
  const copies = ['ONE', 'TWO'].flatMap((name, at) => [
    SYNCED,
    copy('', `GET /secrets/ONE: expired; the destination is paused until ${String(at)}Z`, name),
    copy('', `"${name}" exists`),
    copy('', `PUT /secrets/${name}: denied`, name),
  ]);
  expect(causesOf(copies).map(({ length }) => length)).toEqual([2, 2, 2]);
});

it.each([
  [{ repository_owner: 'acme', repository_name: 'shop', environment_name: 'prod' }, 'acme/shop · prod'],
  [{ organization_name: 'acme' }, 'acme'],
  [{ project_id: 'shop' }, 'shop'],
  [{ credentials: '*****' }, 'Default region or project'],
])('names the target of %j', (details, expected) => {
  expect(targetOf(details)).toBe(expected);
});
