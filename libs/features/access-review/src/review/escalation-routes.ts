/* The routes through which a client can give itself more access. */
import type { CorePath, LiveMount, Router } from '@coffer/core-api';
import type { NamespaceRef } from '@coffer/sdk';

/**
 * Which objects of a route matter. `access`: those of other clients that have the access. `policies`: also any whose
 * policies can be set. `entity`, `policy`: the client's own. `sudo`: all, with that capability.
 */
type Scope = 'all' | 'access' | 'policies' | 'entity' | 'policy' | 'sudo';

export interface EscalationRoute {
  readonly namespace: NamespaceRef;
  readonly declared: CorePath<unknown>;
  /** The path before the name of an object, or all of it. */
  readonly before: string;
  /** The path after the name. Undefined if it has none. */
  readonly after: string | undefined;
  readonly scope: Scope;
  readonly how: string;
}

/** By a route's pattern, with `:` for a parameter, and without the path of an auth mount. */
const ROUTES: readonly (readonly [RegExp, Scope, string])[] = [
  [/^sys\/(policy|policies\/(rollback\/)?acl)\/:$/, 'policy', 'rewrite or delete one of its own policies'],
  [/^sys\/(policy|policies\/acl)\/:$/, 'all', 'write a policy, for whoever has it or can get it'],
  [/^sys\/auth\/:$/, 'all', 'enable an auth method'],
  [/^sys\/config\/oauth-resource-server\/:$/, 'all', 'trust another issuer of agent tokens'],
  [/^sys\/(raw\/:|storage\/raft\/snapshot(-force)?)$/, 'all', 'change the storage directly'],
  [/^sys\/remount$/, 'all', 'move a mount to a path that it may use'],
  [/^identity\/group(\/import)?$/, 'all', 'set the members or policies of a group'],
  [/^identity\/group\/(id|name)\/:$/, 'policies', 'set the members or policies of a group'],
  [/^identity\/scim\/v2\/Groups\/:$/, 'access', 'set the members of a group, if it is its SCIM client'],
  [/^identity\/entity(\/import)?$/, 'all', 'set the policies or metadata of an entity'],
  [/^identity\/entity\/(id|name)\/:$/, 'entity', 'set the policies or metadata of an entity'],
  [/^identity\/entity\/merge$/, 'all', 'merge its entity with another'],
  [/^identity\/((entity-|group-)?alias|persona)(\/id\/:)?$/, 'all', 'link its login to another entity or group'],
  [/^auth\/(create|create-orphan|import)$/, 'sudo', 'create a token with any policy'],
  [/^auth\/create\/:$/, 'access', 'create a token with a token role'],
  [
    /^auth\/(users|roles?|certs|groups|map\/\w+)\/:(\/policies)?$/,
    'policies',
    'write a user or role of an auth method',
  ],
  [/^auth\/config(\/client|\/ldap|\/certificate\/:)?$/, 'all', 'change whom an auth method trusts'],
  [/^auth\/role\/:\/(labels|service-accounts|bind-secret-id)$/, 'access', 'change who can log in with a role'],
  [/^auth\/users\/:\/(password|enrolment)$/, 'access', "set another user's credentials"],
  [/^auth\/role\/:\/(custom-)?secret-id$/, 'access', 'get a secret ID of a role'],
];

function routesOf(namespace: NamespaceRef, { prefix, type }: LiveMount): readonly EscalationRoute[] {
  return type.paths.flatMap((declared) => {
    const pattern = declared.pattern.replaceAll(/:[^/]+/g, ':');
    const found = ROUTES.filter(([regex]) => regex.test((prefix.startsWith('auth/') ? 'auth/' : prefix) + pattern));
    const isServed = namespace.path === '' || !declared.rootNamespaceOnly;
    if (!isServed) return [];
    const [start = '', after] = pattern.split(':');
    return found.map(([, scope, how]) => ({ namespace, declared, before: prefix + start, after, scope, how }));
  });
}

export const escalationRoutes = (router: Router, namespace: NamespaceRef): readonly EscalationRoute[] =>
  [...new Set([router.mount(namespace, 'sys/'), ...router.all(namespace)])].flatMap((mount) =>
    mount && /^(sys|identity|auth)\//.test(mount.prefix) ? routesOf(namespace, mount) : [],
  );
