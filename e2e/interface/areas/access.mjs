export default {
  screens: {
    // A folder has no last reads, which would depend on the screens before it.
    'access-who': { at: 'access?path=secret%2Fproduction%2Fshop%2F', there: /with access/ },
    'access-of': { at: 'access?name=group%2Fengineers', there: /Found rules on/ },
    'access-remove': { at: 'access/remove?name=entity%2FAnn%20Lee', there: /Nothing has been changed/ },
  },
  fill: async () => undefined,
  prepare: (write) => write('identity/entity', { name: 'reviewed', policies: ['shop'] }),
  requests: () => ({
    'GET sys/access/who': () => ({ path: 'kv/shop/a' }),
    'GET sys/access/of': () => ({ name: 'entity/reviewed' }),
    'POST sys/access/remove': () => ({ name: 'entity/reviewed', dry_run: true }),
  }),
  testedElsewhere: [],
};
