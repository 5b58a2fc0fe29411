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

const CONDITIONS = [
  {
    code: 'disk-nearly-full',
    status: 'active',
    severity: 'critical',
    scope: 'node',
    node: 'node-2',
    namespace: '',
    path: '',
    since: '2026-06-15T14:10:00Z',
    message: 'The disk is down to its reserve.',
    effect: 'Requests that add data fail with 507.',
    remedy: 'Move other files off the volume, enlarge it, delete secrets, or lower min_free_space.',
    command: '',
    runbook: 'operations/runbooks.md#the-disk-is-nearly-full',
  },
  {
    code: 'sync-failing',
    status: 'active',
    severity: 'warning',
    scope: 'namespace',
    node: '',
    namespace: 'payments/',
    path: 'sys/sync/destinations/gh/prod',
    since: '2026-06-15T12:00:00Z',
    message: 'Sync to gh/prod fails for 10 of its secrets.',
    effect: 'The copies keep their former values.',
    remedy: 'Fix the cause that "coffer sync status" shows. The command then retries at once.',
    command: 'coffer write -namespace=payments/ -force sys/sync/destinations/gh/prod',
    runbook: 'operations/sync.md#status-and-errors',
  },
];

function check(code, title, result, [message, effect, remedy] = [], acknowledgement = null) {
  const finding = { ...CONDITIONS[0], code, severity: 'advice', since: null, message, effect, remedy };
  return { code, title, result, findings: message ? [finding] : [], acknowledgement };
}

const CHECKS = [
  check('quorum', 'The cluster survives the loss of a node', 'passed'),
  check('audit', 'Requests are audited', 'failed', [
    'No audit device is enabled.',
    'A leak cannot be investigated.',
    'Enable two audit devices.',
  ]),
  check('process-hardening', 'Servers run unprivileged, without swap or core dumps', 'unknown', [
    'The node did not respond.',
    'Keys can reach the disk.',
    'Start and unseal the node.',
  ]),
  check(
    'tls',
    'Every TCP listener uses TLS',
    'failed',
    ['A listener has tls_disable.', 'Tokens cross the network in plaintext.', 'Configure a certificate.'],
    {
      reason: 'The service mesh encrypts it.',
      acknowledged_by: 'userpass-ann',
      acknowledged_at: '2026-06-01T09:00:00Z',
      expires_at: '2026-07-01T09:00:00Z',
    },
  ),
];

/** Real results depend on the machine, such as on its swap. conditions.test.mjs uses those. */
async function reloadWithFixedResults(page) {
  await page.route('**/sys/metrics?format=history', (route) => route.fulfill({ json: HISTORY }));
  await page.route('**/sys/conditions', (route) => route.fulfill({ json: { data: { conditions: CONDITIONS } } }));
  await page.route('**/sys/checks', (route) => route.fulfill({ json: { data: { checks: CHECKS } } }));
  await page.reload();
  await page.getByText('1 failed, 1 unknown').waitFor();
}

export default {
  screens: {
    overview: {
      at: '',
      there: /Your secrets/,
      open: async (page) => {
        await reloadWithFixedResults(page);
        await page.getByRole('heading', { name: /attention/ }).waitFor();
        for (const text of [/^v2, /, 'node-1']) await page.getByText(text).first().waitFor();
      },
    },
    checks: { at: 'checks', there: /fit for production/, open: reloadWithFixedResults },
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
    'GET sys/conditions': () => ({}),
    'GET sys/health': () => ({ conditions: true }),
    'GET sys/checks': () => ({}),
    'POST sys/checks/acknowledgements/{code}': () => ({ code: 'tls', reason: 'A test', ttl: '1h' }),
    'DELETE sys/checks/acknowledgements/{code}': () => ({ code: 'tls' }),
  }),
  testedElsewhere: [],
};
