import { LinePreview, fits } from './entry-filter.ts';
import type { EntryFilter } from './entry-filter.ts';
import { entryAt } from './log-folder.fixture.ts';
import { outcomeOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

const all: EntryFilter = { type: 'response', namespacePath: '' };
const denied = '1 error occurred:\n\t* permission denied\n\n';

/** Whether both judges let the entry through: the quick one must never say no where the other says yes. */
function isFound(entry: object, wanted: Partial<EntryFilter>): boolean {
  const filter = { ...all, ...wanted };
  const isFitting = fits(entry, filter);
  if (isFitting) expect(new LinePreview(filter).mayFit(JSON.stringify(entry))).toBe(true);
  return isFitting;
}

it.each<[Partial<EntryFilter>, Partial<EntryFilter>]>([
  [{ path: 'secret/data/app' }, { path: 'secret/data/ap' }],
  [{ path: 'secret/data/a*' }, { path: 'secret/metadata/*' }],
  [{ operation: 'read' }, { operation: 'delete' }],
  [{ mountPoint: 'secret/' }, { mountPoint: 'sec/' }],
  [{ requestId: 'r-5' }, { requestId: 'r-4' }],
  [{ entityId: 'e-1' }, { entityId: 'e' }],
  [{ displayName: 'ann' }, { displayName: 'an' }],
  [{ remoteAddress: '10.0.0.1' }, { remoteAddress: '10.0.0.10' }],
  [{ accessors: ['hmac-sha256:aa'] }, { accessors: ['hmac-sha256:ab'] }],
  [{ values: ['hmac-sha256:cc'] }, { values: ['hmac-sha256:c'] }],
  [{ sinceMs: Date.UTC(2026, 0, 1, 0, 0, 5) }, { sinceMs: Date.UTC(2026, 0, 1, 0, 0, 6) }],
  [{ untilMs: Date.UTC(2026, 0, 1, 0, 0, 5) }, { untilMs: Date.UTC(2026, 0, 1, 0, 0, 4) }],
  [{ outcome: 'fine' }, { outcome: 'refused' }],
  [{ type: 'response' }, { type: 'request' }],
])('finds by %j, and not by %j', (good, bad) => {
  const entry = entryAt(5, { request: { data: { password: ['hmac-sha256:cc'] } } });
  expect([isFound(entry, good), isFound(entry, bad)]).toEqual([true, false]);
});

it('takes a refusal at the door for how the request ended: it has no answer', () => {
  const refused = entryAt(1, { type: 'request', error: denied });
  expect([
    isFound(refused, {}),
    isFound(refused, { type: 'request' }),
    isFound(refused, { outcome: 'refused' }),
  ]).toEqual([true, true, true]);
  expect(isFound(entryAt(1, { type: 'request' }), {})).toBe(false);
});

it('finds names with signs that are escaped in the log', () => {
  const name = 'ann "the <b>" $(x)';
  expect(isFound(entryAt(1, { auth: { display_name: name } }), { displayName: name })).toBe(true);
});

it('shows a namespace what is in it and below, and no searches for a value', () => {
  const there = entryAt(1, { request: { namespace: { id: 'n', path: 'team/a/' } } });
  expect(['', 'team/', 'team/a/', 'team/b/'].map((namespacePath) => isFound(there, { namespacePath }))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  const search = entryAt(1, { request: { path: 'sys/internal/audit/search', data: { value: 'hmac-sha256:cc' } } });
  expect(isFound(search, { values: ['hmac-sha256:cc'] })).toBe(false);
});

it('tells a refusal from a failure', () => {
  const request = { mount_point: 'auth/approle/' };
  const entries: readonly LogEntry[] = [
    { auth: {} },
    { auth: {}, error: denied },
    { auth: {}, error: 'permission denied' },
    { auth: {}, error: 'hmac-sha256:00' },
    { request, error: 'hmac-sha256:00' },
    { request },
    { type: 'request', request },
  ];
  expect(entries.map(outcomeOf)).toEqual(['fine', 'refused', 'refused', 'failed', 'refused', 'fine', 'begun']);
});
