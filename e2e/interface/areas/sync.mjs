const PATH = 'sys/sync/destinations/gh/prod';
/** It has no association, so nothing is sent to it. */
const IDLE = {
  enterprise_url: 'https://git.invalid',
  access_token: 'none',
  repository_owner: 'acme',
  repository_name: 'shop',
};

export default {
  screens: { sync: { at: 'sync?destination=gh/prod', there: /No secrets to show/ } },
  fill: (ask) => ask('POST', PATH, IDLE),
  prepare: (write) => write(PATH, IDLE),
  requests: () => ({
    'LIST sys/sync/destinations': () => ({}),
    'GET sys/sync/destinations/gh/{name}': () => ({ name: 'prod' }),
    'GET sys/sync/destinations/{type}/{name}/associations': () => ({ type: 'gh', name: 'prod', limit: 5 }),
    'GET sys/sync/associations/destinations': () => ({ mount: 'kv', secret_name: 'app' }),
    'POST sys/dependents': () => ({ path: PATH }),
  }),
  // In sync.test.mjs: cloud clients need a network namespace.
  testedElsewhere: ['aws-sm', 'azure-kv', 'gcp-sm'].map((type) => `GET sys/sync/destinations/${type}/{name}`),
};
