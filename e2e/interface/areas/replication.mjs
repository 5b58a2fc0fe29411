export default {
  screens: { replication: { at: 'replication', there: /Make this cluster a secondary/ } },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({}),
};
