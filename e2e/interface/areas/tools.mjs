export default {
  screens: {
    tools: { at: 'tools', there: /Text to share/ },
    'new-token': { at: 'tools?tool=token', there: /Choose shop/ },
    'one-time-link': { at: 'unwrap#used', there: /was already used/ },
    'mount-settings': {
      at: 'settings/secret/',
      there: /Max lease TTL/,
      open: (page) => page.getByText('Max versions').waitFor(),
    },
    'oidc-provider': {
      at: 'oidc-provider',
      there: /Show settings of allow_all/,
      open: async (page) => {
        await page.getByLabel('Show settings of default').nth(1).waitFor();
        await page.getByText('None yet.').nth(1).waitFor();
      },
    },
  },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({}),
  testedElsewhere: [],
};
