let csr;

export default {
  screens: {
    tools: { at: 'tools', there: /Text to share/ },
    'new-token': { at: 'tools?tool=token', there: /Choose default/ },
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
  prepare: async (write) => {
    await write('identity/oidc/client/shop', {});
    ({ csr } = (
      await write('pki/intermediate/generate/internal', { common_name: 'a.example.com', key_type: 'ec' })
    ).data);
  },
  requests: (responses) => {
    const wrapped = () => ({ token: responses['POST sys/wrapping/wrap'].wrap_info.token });
    return {
      'GET identity/oidc/client/{name}': () => ({ name: 'shop' }),
      'POST auth/token/create': () => ({ policies: ['shop'] }),
      'POST {pki}/sign/{role}': () => ({ pki: 'pki', role: 'web', csr, ttl: '1h' }),
      'POST sys/wrapping/wrap': () => ({ text: 'shared' }),
      'POST sys/wrapping/lookup': wrapped,
      'POST sys/wrapping/rewrap': wrapped,
    };
  },
  // tools.test.mjs
  testedElsewhere: ['POST sys/seal'],
};
