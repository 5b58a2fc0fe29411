export default {
  screens: { account: { at: 'account', there: /Revoke token/ } },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({ 'GET sys/internal/ui/session': () => ({}) }),
};
