export default {
  screens: {},
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({
    'POST sys/incidents/report': () => ({ accessor: 'unknown' }),
    'POST sys/incidents/respond': () => ({ accessor: 'unknown' }),
    'LIST sys/incidents/exposed': () => ({ limit: 10 }),
    'GET sys/incidents/exposed/{path}': () => ({ path: 'kv/shop/a' }),
  }),
  testedElsewhere: [],
};
