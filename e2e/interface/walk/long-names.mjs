/** Names and errors without a place to break, which are what widens a page. */

/** It sorts last, so that each screen still opens its usual object. */
const NAME = `z${'0123456789abcdef'.repeat(4)}`;

/** @param ask `(method, path, body) => data`, of a server that `fillScreens` has filled */
export async function addLongNames(ask) {
  const objects = {
    [`secret/data/production/shop/${NAME}`]: { data: { [NAME]: 'x' } },
    [`sys/policies/acl/${NAME}`]: { policy: `path "${NAME}" { capabilities = ["read"] }` },
    [`sys/mounts/${NAME}-kv`]: { type: 'kv', description: NAME },
    [`sys/namespaces/${NAME}`]: {},
    [`sys/quotas/rate-limit/${NAME}`]: { path: `${NAME}/`, rate: 500 },
    [`identity/entity/name/${NAME}`]: {},
    [`identity/group/name/${NAME}`]: {},
    [`transit/keys/${NAME}`]: {},
    [`ssh/roles/${NAME}`]: { key_type: 'ca', allow_user_certificates: true },
    [`database/roles/${NAME}`]: { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"' },
    [`pki/roles/${NAME}`]: { allow_any_name: true, enforce_hostnames: false, key_type: 'ec' },
    [`pki/issue/${NAME}`]: { common_name: NAME.slice(0, 60), ttl: '300h' },
    'auth/token/create': { policies: [NAME], display_name: NAME },
  };
  for (const [path, body] of Object.entries(objects)) await ask('POST', path, body);
}

const LEASE = {
  lease_id: `database/creds/readonly/${NAME}`,
  error: `role "v-root-readonly-${NAME}" cannot be dropped`,
};

/** A real lease is listed there only after its revocation has failed for minutes. */
export const FAILED_REVOCATIONS = {
  at: 'engine/database/',
  there: /Rotate root password/,
  open: async (page) => {
    await page.route(/sys\/leases\?type=irrevocable/, (route) =>
      route.fulfill({ json: { data: { leases: [LEASE] } } }),
    );
    await page.reload();
    await page.getByRole('heading', { name: 'Failed revocations' }).waitFor();
  },
};
