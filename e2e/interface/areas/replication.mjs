export default {
  screens: { replication: { at: 'replication', there: /Make this cluster a secondary/ } },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({}),
  // replication.test.mjs, since they need two Raft clusters
  testedElsewhere: [
    'GET sys/replication/dr/status',
    'POST sys/replication/dr/primary/enable',
    'POST sys/replication/dr/primary/secondary-token',
    'POST sys/replication/dr/primary/revoke-secondary',
    'POST sys/replication/dr/secondary/enable',
    'POST sys/replication/dr/secondary/promote',
    'POST sys/replication/dr/resume',
    'POST sys/replication/dr/primary/disable',
    'POST sys/replication/performance/primary/enable',
    'POST sys/replication/performance/primary/secondary-token',
    'POST sys/replication/performance/secondary/enable',
  ],
};
