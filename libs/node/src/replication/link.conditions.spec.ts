import { lagOf } from './link.conditions.ts';
import type { PeerReport } from './site-report.ts';

const CURRENT = { id: 'b', isConnected: true, heardMs: 1, wal: 9, lagMs: 0, isLagKnown: true } as PeerReport;
const UNHEARD = { isConnected: false, heardMs: undefined, isLagKnown: false };

it.each<[string, Partial<PeerReport>, string | undefined]>([
  ['is current', {}, undefined],
  ['lags', { lagMs: 31_000 }, 'active'],
  ['gets its first copy', { wal: 0, lagMs: 31_000 }, undefined],
  ['elects a leader', { isConnected: false, lagMs: 6000 }, undefined],
  ['is silent', { isConnected: false, lagMs: 10_000 }, 'active'],
  ['has not found a new leader yet', { ...UNHEARD, lagMs: 1000 }, 'unknown'],
  ['has not found it in time', { ...UNHEARD, lagMs: 10_000 }, 'active'],
])('replication-lagging for a site that %s', (_, peer, status) => {
  const finding = lagOf([{ ...CURRENT, ...peer }]);
  expect(finding && (finding.isUnknown ? 'unknown' : 'active')).toBe(status);
});
