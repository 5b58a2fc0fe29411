import { BoundedCache, whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import type { Identity, PolicyHolder, StoredPolicy, TokenIdentity } from '@coffer/core-api';
import type { EntityView, NamespaceRef } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import type { AppliedPolicy, NameRouter } from './compiled-acl.ts';
import type { LoadedPolicy } from './loaded-policy.ts';
import type { PathRule } from './rule.ts';
import { fillTemplates, valuesFor } from './templates.ts';

export interface PolicySetDeps {
  readonly identity: Pick<Identity, 'entityOf' | 'versionOf'>;
  readonly clock: Clock;
  /** Says which names of a path fold. */
  readonly router: NameRouter;
}

/** Memory for the templated rules of one set's entities: about 25,000 entities with the default policy. */
const ENTITIES_BYTES_MAX = 96 * 2 ** 20;

/**
 * Some policies as they were at one time, compiled. Rules without templates are compiled once for all callers, and each
 * entity adds only its templated rules. A changed policy makes another set, so nothing here is ever invalidated.
 */
export class PolicySet {
  /** Is the same for the same policies in the same versions. */
  readonly key: string;
  readonly namespace: NamespaceRef;
  /** When the first policy expires, in milliseconds since 1970. */
  readonly expiresMs: number;
  readonly #deps: PolicySetDeps;
  readonly #templated: readonly LoadedPolicy[];
  readonly #shared: CompiledAcl;
  /** By all that templates can read. */
  readonly #byEntity = new BoundedCache<string, CompiledAcl>(ENTITIES_BYTES_MAX, (acl, key) => acl.bytes + key.length);
  #sharedUntilMs: number;

  /** A list of values, never their concatenation: names may hold any separator (CVE-2026-105820). */
  static keyOf({ id, path }: NamespaceRef, policies: readonly LoadedPolicy[]): string {
    return JSON.stringify([id, path, policies.map(({ stored, reading }) => [stored.name, reading])]);
  }

  /** @param policies in the order of their names */
  constructor(namespace: NamespaceRef, policies: readonly LoadedPolicy[], deps: PolicySetDeps) {
    this.key = PolicySet.keyOf(namespace, policies);
    this.namespace = namespace;
    this.expiresMs = policies.reduce((ms, { stored }) => Math.min(ms, stored.expiresMs || Infinity), Infinity);
    this.#deps = deps;
    this.#templated = policies.filter(({ templatedRules }) => templatedRules.length > 0);
    const applied = policies.map(({ stored, plainRules }) => this.#applied(stored, plainRules));
    this.#shared = new CompiledAcl(applied, deps.clock, deps.router);
    this.#sharedUntilMs = this.#shared.validUntilMs;
  }

  /** Roughly what it takes in memory. It grows with use. */
  get bytes(): number {
    return 2 * this.key.length + this.#shared.bytes + this.#byEntity.size;
  }

  /** @param entityVersion in this namespace, if the caller has it already */
  aclFor(token: TokenIdentity & Pick<PolicyHolder, 'entityViews'>, entityVersion?: string): MaybePromise<CompiledAcl> {
    if (this.#templated.length === 0) return this.#shared;
    this.#releaseExpired();
    const { entityId, loginAlias } = token;
    const view = token.entityViews?.[this.namespace.id];
    if (view || entityId === '') {
      const key = view ? JSON.stringify(view) : '';
      return this.#cached(key) ?? this.#compile(key, view);
    }
    const { identity } = this.#deps;
    return whenReady(entityVersion ?? identity.versionOf(entityId, this.namespace), (version) => {
      const key = JSON.stringify([entityId, version, loginAlias]);
      return (
        this.#cached(key) ?? whenReady(identity.entityOf(token, this.namespace), (entity) => this.#compile(key, entity))
      );
    });
  }

  /** The shared rules are compiled again when one expires. ACLs of idle entities would keep the old ones in memory. */
  #releaseExpired(): void {
    const { validUntilMs } = this.#shared;
    if (validUntilMs !== this.#sharedUntilMs) this.#byEntity.clear();
    this.#sharedUntilMs = validUntilMs;
  }

  #cached(key: string): CompiledAcl | undefined {
    const acl = this.#byEntity.get(key);
    // It may have grown since.
    if (acl) this.#byEntity.set(key, acl);
    return acl;
  }

  #compile(key: string, entity: EntityView | undefined): CompiledAcl {
    const values = valuesFor(entity);
    const applied = this.#templated.map(({ stored, templatedRules }) => {
      const allowed = { slashes: stored.allowSlashes, wildcards: stored.allowWildcards };
      return this.#applied(stored, fillTemplates(templatedRules, values, allowed));
    });
    const acl = new CompiledAcl(applied, this.#deps.clock, this.#deps.router, undefined, this.#shared);
    this.#byEntity.set(key, acl);
    return acl;
  }

  /** A policy's rules end with it at the latest: what is compiled outlives the look-up that checked the policy. */
  #applied({ name, namespaceId, expiresMs }: StoredPolicy, rules: readonly PathRule[]): AppliedPolicy {
    const ending = (rule: PathRule): PathRule => ({
      ...rule,
      expiresMs: Math.min(rule.expiresMs ?? expiresMs, expiresMs),
    });
    return {
      name,
      namespaceId,
      namespacePath: this.namespace.path,
      rules: expiresMs === 0 ? rules : rules.map(ending),
    };
  }
}
