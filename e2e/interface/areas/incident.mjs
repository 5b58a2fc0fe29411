const LEAKED = 'leaked-token-of-the-pictures';
let isUsed = false;

async function createReport(page) {
  // Once, so that all pictures show the same requests.
  const paths = isUsed ? [] : ['secret/data/production/shop/adyen', 'secret/data/staging/shop/stripe', 'sys/mounts'];
  isUsed = true;
  for (const path of paths)
    await page.request.get(new URL(`/v1/${path}`, page.url()).href, { headers: { 'x-vault-token': LEAKED } });
  await page.getByLabel('Token', { exact: true }).fill(LEAKED);
  await page.getByRole('button', { name: 'Create report' }).click();
  await page.getByRole('region', { name: 'Tokens' }).waitFor();
}

export default {
  screens: {
    incident: { at: 'incident', there: /Create report/, open: createReport },
  },
  fill: async (ask) => {
    await ask('POST', 'auth/token/create', { id: LEAKED, policies: ['shop'], display_name: 'deploy', ttl: '24h' });
  },
  prepare: async () => undefined,
  requests: (told) => {
    const entity = () => ({ entity_id: told['POST auth/{userpass}/login/{username}'].auth.entity_id });
    return {
      'POST sys/incidents/report': entity,
      'POST sys/incidents/respond': () => ({ ...entity(), revoke: false }),
      'LIST sys/incidents/exposed': () => ({ limit: 10 }),
      'GET sys/incidents/exposed/{path}': () => ({ path: 'kv/shop/a' }),
    };
  },
  testedElsewhere: ['DELETE sys/incidents/exposed/{path}'],
};
