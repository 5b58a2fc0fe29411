/** An hour that is the same in each run: what a real node has served depends on how fast the test is. */
const HISTORY = {
  node_id: 'node-1',
  samples: Array.from({ length: 60 }, (_, minute) => ({
    end_time: new Date(Date.UTC(2026, 5, 15, 13, 31 + minute)).toISOString(),
    seconds: 60,
    requests: 6000 + 300 * (minute % 11),
    client_errors: 20 + (minute % 7),
    server_errors: minute === 40 ? 90 : 0,
    latency_p50_ms: 2,
    latency_p99_ms: minute === 40 ? 45 : 12 + (minute % 5),
    leases: 1200 + 4 * minute,
  })),
};

export default {
  screens: {
    overview: {
      at: '',
      there: /Your secrets/,
      open: async (page) => {
        await page.route('**/sys/metrics?format=history', (route) => route.fulfill({ json: HISTORY }));
        await page.reload();
        await page.getByRole('heading', { name: /attention/ }).waitFor();
        for (const text of [/^v2, /, 'node-1']) await page.getByText(text).first().waitFor();
      },
    },
    'import-keys': {
      at: 'secret/secret/production/shop/stripe',
      there: /api_key/,
      open: async (page) => {
        await page.getByRole('button', { name: 'Import keys' }).click();
        await page.getByLabel('Paste .env, JSON or YAML').fill('api_key=new\naccount=y\nexport REGION="eu"');
        await page.getByRole('table', { name: 'Preview' }).waitFor();
      },
    },
  },
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({
    'GET sys/metrics': () => ({ format: 'history' }),
    'GET sys/tasks/failing': () => ({}),
  }),
  testedElsewhere: [],
};
