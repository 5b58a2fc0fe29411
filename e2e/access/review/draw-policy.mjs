/** Draws policies that bear on one secret. */

export const SECRETS = ['shop/prod', 'shop/ann'];
export const POLICIES = ['p0', 'p1', 'p2', 'p3', 'p4'];

const CAPABILITIES = ['read', 'update', 'patch', 'delete'];
const RESTRICTIONS = [
  { capabilities: ['deny'] },
  { capabilities: [] },
  { mfa: ['phone'] },
  { approval: true },
  { cidr: 'second' },
  { minWrap: 600 },
  { expiration: '2020-01-01T00:00:00Z' },
  { expiration: '2099-01-01T00:00:00Z' },
];

/**
 * @param {import('../../../libs/testing/dist/sim/seeded-random.js').SeededRandom} random
 * @param {{mount: string, secret: string, accessors: Record<string, string>}} place
 * @returns {import('../model/rules.mjs').Rule[]}
 */
export function drawRules(random, { mount, secret, accessors }) {
  const templates = [
    'name',
    'metadata.env',
    `aliases.${accessors.userpass}.name`,
    `aliases.${accessors.approle}.metadata.role_name`,
    `aliases.${accessors.jwt}.metadata.role`,
  ].map((name) => `data/shop/{{identity.entity.${name}}}`);
  const patterns = ['*', 'data/*', '+/shop/*', 'data/shop/+', `data/${secret}`, `+/${secret}`, `data/${secret}/*`];
  return Array.from({ length: random.between(1, 2) }, () => ({
    path: mount + random.pick(random.chance(250) ? templates : patterns),
    capabilities: random.sample(CAPABILITIES, random.between(1, 4)),
    ...(random.chance(400) && random.pick(RESTRICTIONS)),
  }));
}
