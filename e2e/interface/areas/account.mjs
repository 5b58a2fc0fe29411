export default {
  screens: { account: { at: 'account', there: /Revoke token/ } },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({ 'GET sys/internal/ui/session': () => ({}) }),
  // developer.test.mjs, since they need a user's login
  testedElsewhere: [
    'POST auth/token/renew-self',
    'POST auth/{userpass}/users/{username}/password',
    'POST identity/mfa/method/totp/generate',
    'POST sys/control-group/reject',
  ],
};
