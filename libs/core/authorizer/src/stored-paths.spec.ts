import type { Access, Decision, Principal } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { PolicyAuthorizer } from './authorizer.ts';
import type { AuthorizerDeps } from './authorizer.ts';
import { decide } from './decide.ts';
import { deny } from './decision.ts';

const PATHS = Array.from({ length: 100_000 }, (_, at) => ({ path: `entity/id/${String(at)}` }));
const ACCESS: Access = { namespace: ROOT_NAMESPACE, path: 'identity/entity/batch-delete', operation: 'update' };
const GRANT = { effect: 'permit', sudo: false, root: false, grantingPolicies: [], reason: 'granted' } as const;

const route = { path: { fields: {}, storedPaths: () => Promise.resolve(PATHS) }, mount: { context: {} }, captures: {} };
const router = { route: () => route };
const transactor = { run: (work: (transaction: object) => unknown) => work({}) };
const authorizer = new PolicyAuthorizer({ router: () => router, transactor } as unknown as AuthorizerDeps);

/**
 * Decides the request as the pipeline does.
 *
 * @param restrictionOf returns `deny`, the name of an MFA method, or nothing
 */
async function decideBatch(restrictionOf: (path: string) => string | undefined) {
  let inThisTurn = 0;
  let inOneTurnMax = 0;
  function decideByRules({ storedPaths = [] }: Access): Decision {
    if (inThisTurn === 0) setImmediate(() => (inThisTurn = 0));
    inThisTurn += storedPaths.length;
    inOneTurnMax = Math.max(inOneTurnMax, inThisTurn);
    const restrictions = new Set(storedPaths.flatMap(({ path }) => restrictionOf(path) ?? []));
    if (restrictions.has('deny')) return deny('deny', 'denied');
    if (restrictions.size === 0) return GRANT;
    const mfaMethods = [...restrictions].map((name) => ({ name, namespace: ROOT_NAMESPACE }));
    return { ...GRANT, effect: 'conditional', mfaMethods, controlGroup: undefined };
  }
  const principal = { acl: { decide: decideByRules }, router, connection: {} } as unknown as Principal;
  const storedPaths = await authorizer.storedPathsOf(ACCESS, undefined, principal);
  const decision = decide(principal, { ...ACCESS, storedPaths });
  return { decision, inOneTurnMax };
}

it.each<[string, (path: string) => string | undefined, object]>([
  ['no restriction', () => undefined, { effect: 'permit' }],
  ['a deny on the last', (path) => (path === 'entity/id/99999' ? 'deny' : undefined), { effect: 'deny' }],
  [
    'MFA on all, and another method on one',
    (path) => (path === 'entity/id/50000' ? 'key' : 'phone'),
    { effect: 'conditional', mfaMethods: [{ name: 'phone' }, { name: 'key' }] },
  ],
])('decides 100,000 paths in short turns of the event loop: %s', async (_, restrictionOf, expected) => {
  const { decision, inOneTurnMax } = await decideBatch(restrictionOf);
  expect(decision).toMatchObject(expected);
  expect(inOneTurnMax).toBeLessThan(10_000);
});
