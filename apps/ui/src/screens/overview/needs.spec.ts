import type { RaftServer, RaftState } from '../../session/cluster.ts';
import { evidenceOf, needsOfCertificates, needsOfQuotas, verdictOf } from './needs.ts';

const server = (name: string, healthy = true): RaftServer => ({
  address: '',
  last_term: 1,
  node_type: 'voter',
  upgrade_version: '',
  id: name,
  name,
  healthy,
  last_contact: '0s',
  last_index: 1,
  status: 'voter',
  node_status: 'alive',
  version: '1',
  stable_since: '2026-01-01T00:00:00Z',
});
const raft = (tolerance: number, ...servers: RaftServer[]): RaftState => ({
  healthy: servers.every(({ healthy }) => healthy),
  failure_tolerance: tolerance,
  optimistic_failure_tolerance: tolerance,
  voters: servers.map(({ id }) => id),
  leader: 'a',
  servers: Object.fromEntries(servers.map((each) => [each.id, each])),
});

it('says that all is well only if nothing is wrong, unknown or skipped', () => {
  expect(verdictOf([], [], [])).toBe('Serving. Nothing needs attention.');
  expect(verdictOf([], [], ['conditions'])).toBe('Serving. Some checks were skipped.');
  expect(verdictOf([{ severity: 'critical', status: 'unknown' }], [], [])).toBe('Serving. One issue needs attention.');
  expect(verdictOf([{ severity: 'critical', status: 'active' }], [{ subject: 'a', text: 'b' }], [])).toBe(
    'Critical. Two issues need attention.',
  );
});

it('counts the healthy nodes', () => {
  expect(evidenceOf(raft(1, server('a'), server('b'), server('c')), 'raft', '')).toBe(
    'All three nodes are healthy. One can fail without losing quorum.',
  );
  expect(evidenceOf(raft(0, server('a'), server('b', false), server('c')), 'raft', '')).toBe(
    '2 of 3 nodes are healthy. It cannot tolerate a node failure.',
  );
});

it('warns of certificates in the last quarter of their lifetime, not of fresh short-lived ones', () => {
  const HOUR_MS = 3_600_000;
  const certificate = (name: string, from: number, to: number) =>
    ({
      mount: 'pki/',
      serial: name,
      name,
      issuer: 'CA',
      isCa: false,
      fromMs: from * HOUR_MS,
      toMs: to * HOUR_MS,
    }) as const;
  const all = [certificate('fresh', -1, 23), certificate('old', -2000, 96), certificate('due', -22, 2)];
  expect(needsOfCertificates([...all, certificate('expired', -9, -1)], 0)).toMatchObject([
    { subject: '2 certificates', text: 'are near expiry. The first is due in pki/, in 2 h 00 min.' },
  ]);
});

it('reports the limits of a tenant that are reached or nearly so', () => {
  const usage = { storage_bytes: null, mounts: 3, namespaces: 5, tokens: 95, plugin_processes: 0 };
  const limits = { max_storage_bytes: 1, max_mounts: 3, max_namespaces: -1, max_tokens: 100, max_plugin_processes: 0 };
  const needs = needsOfQuotas({ path: 'team/', usage, quotas: [{ path: 'team/', ...limits }] });
  expect(needs.map(({ subject, text }) => `${subject} ${text}`)).toEqual([
    'The quota of team/ is full. Mounts: 3 of 3.',
    'The quota of team/ is nearly full. Tokens: 95 of 100.',
  ]);
});
