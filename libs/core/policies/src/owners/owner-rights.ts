import type { LiveMount, OwnedObject, Owner, Principal } from '@coffer/core-api';
import { mayRequest, mfaFor, tokenLike } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { foldName, policyNames } from '@coffer/sdk';
import type { LoginGrant } from '@coffer/sdk';
import { TRACE } from '../trace.ts';
import type { TracedAccess } from '../trace.ts';

export type OwnersDeps = PartDeps<'authorizer' | 'identity' | 'mounts' | 'router' | 'tokens', never>;

/** Whether an owner's right ends with its token, since no login or role could replace that. */
export const endsWithToken = ({ entityId, origin }: Owner): boolean =>
  entityId === '' && !origin.mountAccessor && !origin.role && !origin.policies.includes('root');

/** Decides whether owners could still set up what they own. It caches, so it is for one scan. */
export class OwnerRights {
  readonly #deps: OwnersDeps;
  readonly #principals = new Map<string, Principal | string>();
  readonly #grants = new Map<LiveMount, readonly LoginGrant[]>();

  constructor(deps: OwnersDeps) {
    this.#deps = deps;
  }

  /** How many users and roles it has read. */
  get grantCount(): number {
    return this.#grants.values().reduce((sum, grants) => sum + grants.length, 0);
  }

  /** Why the owner has lost the right, if so. */
  async lossOf(object: OwnedObject): Promise<string | undefined> {
    const { type, owner, namespace, path, readPath, writePath, wasApproved } = object;
    // Its mount is gone, so it sends nothing.
    if (type === 'sync-association' && !readPath) return undefined;
    const key = JSON.stringify({ ...owner, sinceMs: 0 });
    const principal = this.#principals.get(key) ?? (await this.#principalOf(owner));
    this.#principals.set(key, principal);
    if (typeof principal === 'string') return principal;
    for (const id of [owner.entityId, owner.actorId])
      if (id && (await this.#deps.tokens.isEntityRevoked(id, owner.sinceMs))) return 'tokens revoked';
    const may = (at: string, operation: 'read' | 'create' | 'update' | 'patch'): boolean => {
      const access: TracedAccess = { namespace, path: at, operation, [TRACE]: operation };
      return mayRequest({ principal }, access);
    };
    const mayWrite = may(path, 'update') || (!readPath && (may(path, 'create') || may(path, 'patch')));
    const mayUseSecret = (!readPath || may(readPath, 'read')) && (!writePath || may(writePath, 'update'));
    if (!mayWrite || !mayUseSecret) return 'not allowed by policy';
    if (!writePath || wasApproved) return undefined;
    const needsApproval = mfaFor({ principal }, { namespace, path: writePath, operation: 'update' }) === undefined;
    return needsApproval ? 'the secret needs an approval, which it has not had' : undefined;
  }

  /** The owner with a token that it could get now, or why it could get none. */
  async #principalOf(owner: Owner): Promise<Principal | string> {
    const { authorizer, identity, mounts } = this.#deps;
    const { namespace, entityId, actorId, origin } = owner;
    await mounts.awaken(namespace);
    for (const id of [entityId, actorId]) if (id && (await identity.isBarred(id))) return 'entity disabled or deleted';
    const ceiling = actorId ? await identity.agentCeiling(namespace, actorId) : [];
    if (!ceiling) return 'agent unregistered';
    const limits = actorId && actorId !== entityId ? [{ policies: ceiling, entityId: actorId }] : [];
    const current = await this.#originPolicies(owner);
    if (!current) return origin.mountAccessor || origin.role ? 'user or role deleted' : 'token expired or revoked';
    // With sudo, a child token can have policies that its parent lacks.
    const kept = owner.policies.filter((name) => current.includes(name) || !origin.policies.includes(name));
    const policies = kept.every((name) => current.includes(name)) ? current : kept;
    return authorizer.resolve({ ...tokenLike(owner, namespace), ...owner, policies, limits }, {});
  }

  async #originPolicies(owner: Owner): Promise<readonly string[] | undefined> {
    const { tokens, router, clock } = this.#deps;
    const { namespace, origin } = owner;
    const mount = origin.mountAccessor ? router.byAccessor(origin.mountAccessor) : undefined;
    if (origin.mountAccessor) return mount && this.#loginPolicies(owner, mount);
    // Root tokens are meant to be revoked after use.
    if (origin.policies.includes('root')) return origin.policies;
    if (origin.role) {
      const role = (await Array.fromAsync(tokens.roleGrants(namespace))).find(({ name }) => name === origin.role);
      return role && origin.policies.filter((name) => name === 'default' || role.policiesFor([name], [name]));
    }
    if (!endsWithToken(owner)) return origin.policies;
    if (origin.type === 'service') return (await tokens.bySaltedId(origin.saltedId))?.policies;
    const facts = { namespace, saltedId: origin.saltedId, entityId: '', createdMs: owner.sinceMs, ttlSeconds: 0 };
    return origin.expiresMs <= clock.nowMs() || (await tokens.isBatchRevoked(facts)) ? undefined : origin.policies;
  }

  async #loginPolicies(
    { origin, entityId, loginAlias }: Owner,
    mount: LiveMount,
  ): Promise<readonly string[] | undefined> {
    const { type, engine, context, entry } = mount;
    if (!type.loginGrants || mount.behind || mount.unavailable !== undefined) return origin.policies;
    const all = this.#grants.get(mount) ?? (await Array.fromAsync(type.loginGrants(engine, context.view)));
    this.#grants.set(mount, all);
    const entity = entityId === '' ? undefined : await this.#deps.identity.entity(entityId);
    const aliases = entity?.aliases.filter(({ mountAccessor }) => mountAccessor === entry.accessor);
    const known = { ...loginAlias?.metadata, ...origin.names };
    const matching = all.flatMap(({ type: kind, alias, aliasMetadata, internal, policies }) => {
      const names = Object.entries({ ...aliasMetadata, ...internal }).filter(([key]) => known[key] !== undefined);
      if (names.some(([key, name]) => foldName(String(known[key])) !== foldName(name))) return [];
      if (names.length === 0 && alias && !aliases?.some(({ name }) => foldName(name) === foldName(alias.name)))
        return [];
      // Only the provider knows a user's groups and claims. They are taken to be as at that login.
      if (policies.some((name) => name.includes('{{'))) return [origin.policies];
      const isOwn = names.length > 0 || alias !== undefined || kind === 'config';
      return [policyNames(policies).filter((name) => isOwn || origin.policies.includes(name))];
    });
    if (matching.length === 0) return undefined;
    return policyNames([...matching.flat(), ...origin.policies.filter((name) => name === 'default')]);
  }
}
