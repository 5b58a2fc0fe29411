import { hash } from 'node:crypto';
import { BoundedCache, isCorrupt, isPromise, loopShare, mapInSlices, ownTurn, whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, badRequest, foldName, policyName } from '@coffer/sdk';
import type { EntityView, NamespaceRef, Warn } from '@coffer/sdk';
import { POLICY_HISTORY, changedFolders, encodeJson, isRecordOf, placeOf } from '@coffer/core-records';
import { timed } from '@coffer/metrics';
import type {
  Acl,
  Creator,
  Identity,
  Meter,
  NamespacePolicies,
  PolicyHolder,
  PolicyStore,
  Principal,
  ResolvedEntity,
  SilentRule,
  StoredPolicy,
  TokenEntry,
  TokenIdentity,
  TokenLimit,
  TokenStore,
} from '@coffer/core-api';
import { NO_ENTITY } from '@coffer/core-authorizer';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { DEFAULT_POLICY, HIDDEN, IMMUTABLE } from './built-in-policies.ts';
import { WRAPPING, builtIn, loadChanged, newPolicy, parseLoaded } from './loaded-policy.ts';
import type { LoadedPolicy } from './loaded-policy.ts';
import { TokenRules } from './token-rules.ts';
import { CompiledAcl } from './compiled-acl.ts';
import { BARRED_ACL, ROOT_ACL } from './fixed-acls.ts';
import type { NameRouter } from './compiled-acl.ts';
import { ANY_GRANT, narrowsAccess, pathRestrictedByTemplate, restrictsMember } from './gained-policy.ts';
import { JointAcl } from './joint-acl.ts';
import { parsePolicy } from './parse-policy.ts';
import { PolicySet } from './policy-set.ts';
import { protectionWarnings } from './protection/policy-warnings.ts';
import type { ProtectionDeps } from './protection/policy-warnings.ts';
import { isRestriction } from './rule.ts';
import type { PathRule } from './rule.ts';
import { silentRulesOf } from './silent-rules.ts';
import { valuesFor } from './templates.ts';
import { lintPolicy } from './protection/lint-rules.ts';
import type { Finding } from './protection/lint-rules.ts';
import { LayeredAcl } from './layered-acl.ts';
import type { Layer, Layers } from './layered-acl.ts';
import { hasIdleParameters } from './rule-decision.ts';
import { hasRestrictingTemplate } from './restricting-templates.ts';

/** Policies of a namespace lie below this and its id. */
export const POLICY_RECORDS = 'sys/policy/';

export interface PolicyServiceDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly identity: Pick<Identity, 'entityOf' | 'resolve' | 'versionOf'>;
  readonly tokens: () => Pick<TokenStore, 'creatorsOf'>;
  readonly clock: Clock;
  /** Says which names of a path fold. */
  readonly router: NameRouter;
  /** For `PolicyWrite.author`. A simulation writes nothing, and has none. */
  readonly protection?: ProtectionDeps;
  readonly meter?: Meter;
}

/** Compiled rules that are remembered, in bytes. */
const COMPILED_BYTES_MAX = 2 ** 27;

/** For `ownTurn`: parsing or compiling a policy takes as long as several passes over its text. */
const PASSES = 8;
/** A list decodes each policy that is not cached. */
const LISTED_AT_ONCE = 32;

/** Per write of a policy. */
const WARNINGS_MAX = 20;

/** Policies by themselves: no template is filled. */
const NOBODY: TokenIdentity = { entityId: '' };

const NO_POLICIES: readonly string[] = [];

/** Which set a token's policies made, together with those of its entity. */
interface Resolved {
  readonly ofEntity: readonly string[];
  /** Weak: only `#sets`, whose size is bounded, keeps it for long. */
  readonly set: WeakRef<PolicySet>;
}

interface ResolvedLayers {
  /** The login alias that filled their templates. */
  readonly login: string;
  /** Of the entity, as each namespace with templates saw it. */
  readonly versions: ReadonlyMap<NamespaceRef, string>;
  readonly layers: WeakRef<Layers>;
}

type Edit = (acl: CompiledAcl | LayeredAcl, holder: PolicyHolder) => Promise<Acl>;

/** A setting that is undefined keeps its stored value. */
export interface PolicyWrite {
  readonly text: string;
  /** Undefined: not checked. -1: there is none yet. */
  readonly cas?: number | undefined;
  readonly casRequired?: boolean | undefined;
  readonly allowSlashes?: boolean | undefined;
  readonly allowWildcards?: boolean | undefined;
  /** Milliseconds since 1970; 0: never. */
  readonly expiresMs?: number | undefined;
  /** Is told of rules that are not enforced as written. */
  readonly warn?: Warn;
  /** With it, `warn` is also told of protection that does not protect. */
  readonly author?: Principal | undefined;
  /** Gets what is probably a mistake in the policy. It needs `author`. */
  readonly onFindings?: (findings: readonly Finding[]) => void;
}

/** ACL policies and what they compile to, on every node: what is applied drops what was compiled before. */
export class PolicyService implements PolicyStore {
  readonly #deps: PolicyServiceDeps;
  /** By the whole list of what went in, which a change of any of it makes another. */
  readonly #sets: BoundedCache<string, PolicySet>;
  /**
   * By a token's list of policies, so that a request need not load each of them. Such lists are immutable, and so are
   * those of entities: a change of the token, the entity or a group makes another list. Any change of a policy empties
   * it.
   */
  #resolved = new WeakMap<readonly string[], Resolved>();
  /** The same for the policies of descendant namespaces. */
  #layers = new WeakMap<readonly NamespacePolicies[], ResolvedLayers>();
  /** By the key of a set that waits to be compiled. */
  readonly #turns = new Map<string, Promise<void>>();
  readonly #tokenRules = new TokenRules();
  readonly #unsubscribe: () => void;

  constructor(deps: PolicyServiceDeps, compiledBytesMax = COMPILED_BYTES_MAX) {
    this.#sets = new BoundedCache(compiledBytesMax, (set) => set.bytes);
    this.#deps = deps;
    this.#unsubscribe = deps.backend.subscribe((batch) => this.#applied(batch));
  }

  close(): void {
    this.#unsubscribe();
  }

  /** On the active node: the default policy of a new cluster. */
  async ensureBuiltIn(): Promise<void> {
    await this.#deps.transactor.run(async (tx) => {
      const key = recordKey('root', 'default');
      if ((await tx.get(key)) === undefined)
        putPolicy(tx, {
          ...newPolicy('root', 'default'),
          text: DEFAULT_POLICY,
          version: 1,
          modifiedMs: this.#deps.clock.nowMs(),
        });
    });
  }

  async isRestricting(namespaceId: string, name: string): Promise<boolean> {
    const loaded = await this.#load(namespaceId, foldName(name));
    return loaded?.parsed.rules.some(isRestriction) ?? false;
  }

  async narrows(namespaceId: string, gained: string, held: readonly string[]): Promise<boolean> {
    return narrowsAccess(await this.#rulesOfAll(namespaceId, [gained]), await this.#rulesOfAll(namespaceId, held));
  }

  async pathRestrictedByTemplate(
    ...[namespaceId, values, { before, after }]: Parameters<PolicyStore['pathRestrictedByTemplate']>
  ): Promise<string | undefined> {
    const rulesBefore = await this.#rulesOfAll(namespaceId, before);
    return pathRestrictedByTemplate(values, rulesBefore, await this.#rulesOfAll(namespaceId, after));
  }

  async restrictsMember(...[group, held]: Parameters<PolicyStore['restrictsMember']>): Promise<boolean> {
    const ofGroup = await this.#rulesOfAll(group.namespaceId, group.policies ?? []);
    const heldRules = held === 'unknown' ? [ANY_GRANT] : await this.#rulesOfAll(group.namespaceId, held);
    return restrictsMember(group, ofGroup, heldRules);
  }

  async #rulesOfAll(namespaceId: string, names: readonly string[]): Promise<readonly PathRule[]> {
    const policies = await Promise.all(names.map(async (name) => this.#load(namespaceId, foldName(name))));
    return policies.flatMap((loaded) => (loaded ? [...loaded.plainRules, ...loaded.templatedRules] : []));
  }

  get(namespace: NamespaceRef, name: string): MaybePromise<StoredPolicy | undefined> {
    return timed(this.#deps, 'policy.get_policy', async () => {
      const loaded = await this.#load(namespace.id, foldName(name));
      if (!loaded?.isBuiltIn) return loaded?.stored;
      // It came to be with that of the root.
      const dated = (root?: LoadedPolicy) => ({ ...loaded.stored, modifiedMs: root?.stored.modifiedMs ?? 0 });
      return dated(await this.#load(ROOT_NAMESPACE.id, 'default'));
    });
  }

  revisionKey(namespace: NamespaceRef, name: string): string {
    return historyKey(namespace.id, policyName(name));
  }

  /**
   * Names of the policies that have not ended, those in folders after the others; `default` and, last, `root` are
   * always there.
   */
  async list(namespace: NamespaceRef): Promise<readonly string[]> {
    const names = (await this.#deps.backend.list(recordsOf(namespace.id))).flatMap(nameOfRecord);
    const live = await mapInSlices(names, (name) => this.#isListed(namespace.id, name), LISTED_AT_ONCE);
    const shown = names.filter((name, index) => live[index] && !HIDDEN.has(name));
    const known = [...new Set([...shown, 'default'])].sort(plainFirst);
    return namespace.id === 'root' ? [...known, 'root'] : known;
  }

  /** One that cannot be read is listed, so that it can be deleted. */
  async #isListed(namespaceId: string, name: string): Promise<boolean> {
    try {
      return (await this.#load(namespaceId, name)) !== undefined;
    } catch (error) {
      if (isCorrupt(error)) return true;
      throw error;
    }
  }

  /** @throws RequestError for a policy that cannot be parsed or changed, or whose `cas` does not fit */
  write(tx: Transaction, namespace: NamespaceRef, as: string, write: PolicyWrite): Promise<StoredPolicy> {
    return timed(this.#deps, 'policy.set_policy', () => this.#write(tx, namespace, as, write));
  }

  async #write(tx: Transaction, namespace: NamespaceRef, as: string, write: PolicyWrite): Promise<StoredPolicy> {
    const name = foldName(as);
    if (IMMUTABLE.has(name)) throw badRequest(`cannot update "${name}" policy`);
    // Lists of policies are read without such space: no token would ever have this one.
    if (policyName(name) !== name) throw badRequest(`policy name "${name}" cannot have leading or trailing whitespace`);
    await ownTurn(PASSES * write.text.length);
    const { rules } = parsePolicy(name, write.text);
    if (write.expiresMs && write.expiresMs <= this.#deps.clock.nowMs())
      throw badRequest('refusing to update policy as expiration time has already elapsed');
    const before = await this.read(tx, namespace.id, name).catch((error: unknown): undefined => {
      // The version of a damaged policy is unknown, so no check-and-set can pass.
      if (!isCorrupt(error) || write.cas !== undefined) throw error;
      write.warn?.('the stored policy was damaged: it was replaced, and its version starts again at 1');
    });
    checkAndSet(before, write.cas, write.casRequired ?? false);
    const after: StoredPolicy = {
      name,
      namespaceId: namespace.id,
      text: write.text,
      version: (before?.version ?? 0) + 1,
      casRequired: write.casRequired ?? before?.casRequired ?? false,
      ...(rules.some(({ mfaMethods }) => mfaMethods) ? { supportsMfa: true } : {}),
      ...(rules.some(({ allowedParameters }) => allowedParameters) ? { allowsListItems: true } : {}),
      allowSlashes: write.allowSlashes ?? before?.allowSlashes ?? false,
      allowWildcards: write.allowWildcards ?? before?.allowWildcards ?? false,
      expiresMs: write.expiresMs ?? before?.expiresMs ?? 0,
      modifiedMs: this.#deps.clock.nowMs(),
    };
    putPolicy(tx, after);
    for (const { path } of rules.filter(hasIdleParameters).slice(0, WARNINGS_MAX))
      write.warn?.(`path "${path}": parameter rules do not restrict lists, or deletes outside of sys/sync`);
    const warnings = rules.flatMap(({ path, warnings: own = [] }) => own.map((text) => `path "${path}": ${text}`));
    for (const warning of warnings.slice(0, WARNINGS_MAX)) write.warn?.(warning);
    if (warnings.length > WARNINGS_MAX) write.warn?.(`${String(warnings.length - WARNINGS_MAX)} more warnings omitted`);
    const { protection } = this.#deps;
    const gaps =
      protection && write.author ? await protectionWarnings(protection, namespace, { name, rules }, write.author) : [];
    for (const { line, text } of gaps.slice(0, WARNINGS_MAX)) write.warn?.(`line ${String(line)}: ${text}`);
    if (gaps.length > WARNINGS_MAX) write.warn?.('the preview of this policy has more warnings');
    if (write.author && write.onFindings)
      write.onFindings(await lintPolicy(this.#deps.router, namespace, { text: write.text, rules }, write.author));
    return after;
  }

  /** @throws RequestError for policies that are always there */
  delete(tx: Transaction, namespace: NamespaceRef, as: string): void {
    const name = foldName(as);
    if (IMMUTABLE.has(name)) throw badRequest(`cannot delete "${name}" policy`);
    if (name === 'default') throw badRequest('cannot delete default policy');
    tx.delete(recordKey(namespace.id, name));
  }

  /** Reads a policy in the transaction that may change it. */
  async read(tx: Transaction, namespaceId: string, name: string): Promise<StoredPolicy | undefined> {
    const stored = (await tx.getParsed(recordKey(namespaceId, name), parseLoaded))?.stored;
    return stored && !this.#hasExpired(stored) ? stored : undefined;
  }

  /** @param edit replaces the rules of the token, and those of each creator */
  aclFor(entry: TokenEntry, address?: string, resolved?: ResolvedEntity, edit?: Edit): MaybePromise<Acl> {
    return whenReady(resolved ?? this.#entityOf(entry), (entity) => {
      if (entity.isDisabled) return BARRED_ACL;
      const found = entry.creators ?? (entry.parent || entry.creator ? this.#deps.tokens().creatorsOf(entry) : []);
      return whenReady(found, (creators) =>
        entry.limits?.length || creators.length > 0
          ? this.#jointAcl(entry, entity, creators, address, edit)
          : this.#rulesOf(entry, entity, address, edit),
      );
    });
  }

  /** The token's rules, within its limits and the rules of its creators. */
  async #jointAcl(
    entry: TokenEntry,
    entity: ResolvedEntity,
    creators: NonNullable<TokenEntry['creators']>,
    address?: string,
    edit?: Edit,
  ): Promise<Acl> {
    const own = await this.#rulesOf(entry, entity, address, edit);
    const limits = (entry.limits ?? []).map(async (limit) => atAddress(await this.#limit(entry, limit), address));
    const limited = await Promise.all(limits);
    const inherited = creators.map(async (creator) => {
      const theirs = await this.#entityOf(creator);
      return {
        ...creator,
        acl: await this.#rulesOf(creator, theirs, address, edit),
        isSameEntity: theirs.id === entity.id,
      };
    });
    return new JointAcl(own, entry.namespace, limited, await Promise.all(inherited));
  }

  #entityOf(holder: PolicyHolder): MaybePromise<ResolvedEntity> {
    const { entityId, descendantPolicies } = holder;
    const entity = entityId === '' ? NO_ENTITY : this.#deps.identity.resolve(holder);
    return descendantPolicies ? whenReady(entity, (now) => ({ ...now, descendantPolicies })) : entity;
  }

  async snapshotOf(holder: Creator): Promise<Creator | undefined> {
    const entity = await this.#entityOf(holder);
    const own = { ...holder, policies: [...holder.policies, ...entity.policies], noIdentityPolicies: true };
    const descendantPolicies = entity.descendantPolicies.map(({ namespace, policies }) => ({
      namespace,
      policies,
      groups: [],
    }));
    const entityViews: Record<string, EntityView> = {};
    for (const { namespace, policies } of [own, ...descendantPolicies]) {
      const loaded = (await this.#loadAll(namespace, policies)).filter((one) => one !== undefined);
      const isUsed = hasRestrictingTemplate(loaded, holder);
      const view = isUsed && (await this.#deps.identity.entityOf(holder, namespace));
      if (view) entityViews[namespace.id] = view;
    }
    const count = entity.policies.length + descendantPolicies.length + Object.keys(entityViews).length;
    return count > 0 ? { ...own, descendantPolicies, entityViews } : undefined;
  }

  #rulesOf(holder: PolicyHolder, entity: ResolvedEntity, address?: string, edit?: Edit): MaybePromise<Acl> {
    return whenReady(this.#aclOfToken(holder, entity), (own) => {
      const home = atAddress(own, address);
      if (!(home instanceof CompiledAcl)) return home;
      const below = entity.descendantPolicies;
      const acl: MaybePromise<CompiledAcl | LayeredAcl> =
        below.length === 0 ? home : this.#layersOf(holder, below).then((all) => new LayeredAcl(home, all, address));
      return edit ? whenReady(acl, (whole) => edit(whole, holder)) : acl;
    });
  }

  async #layersOf(entry: PolicyHolder, sources: readonly NamespacePolicies[]): Promise<Layers> {
    const cache = this.#layers;
    const login = JSON.stringify([entry.loginAlias]);
    const known = cache.get(sources);
    const cached = known?.login === login && known.layers.deref();
    if (known && cached && (await this.#isCurrent(entry, known))) return cached;
    const layers = new Map<string, Layer>();
    const versions = new Map<NamespaceRef, string>();
    for (const source of sources) {
      await loopShare();
      const { namespace, policies } = source;
      const loaded = await this.#loadAll(namespace, policies);
      if (loaded.some((policy) => policy !== undefined && policy.templatedRules.length > 0))
        versions.set(namespace, await this.#deps.identity.versionOf(entry.entityId, namespace));
      layers.set(namespace.path, { acl: await this.#compile(namespace, loaded, entry), source });
    }
    cache.set(sources, { login, versions, layers: new WeakRef(layers) });
    return layers;
  }

  async #isCurrent({ entityId }: PolicyHolder, { versions }: ResolvedLayers): Promise<boolean> {
    for (const [namespace, version] of versions)
      if ((await this.#deps.identity.versionOf(entityId, namespace)) !== version) return false;
    return true;
  }

  /** @throws RequestError `permission-denied` for rules that cannot be read */
  #limit({ namespace }: TokenEntry, limit: TokenLimit): MaybePromise<Acl> {
    if (limit.text === undefined) return this.aclOf(namespace, limit.policies, limit);
    const loaded = [this.#tokenRules.in(namespace, limit.text)];
    return whenReady(this.#turnFor(namespace, loaded), () => this.#compile(namespace, loaded, limit));
  }

  #aclOfToken(entry: PolicyHolder, { policies, version }: ResolvedEntity): MaybePromise<Acl> {
    const ofEntity = policies.length === 0 ? NO_POLICIES : policies;
    const known = this.#resolvedSet(entry, ofEntity);
    return known ? this.#aclIn(known, entry, version) : this.#loadAcl(entry, ofEntity);
  }

  async #loadAcl(entry: PolicyHolder, ofEntity: readonly string[]): Promise<Acl> {
    const { namespace, policies } = entry;
    const names = [...policies, ...ofEntity];
    if (isRoot(namespace, names)) return ROOT_ACL;
    // Taken first: if a policy changes while they are loaded, the result goes into a map that nobody reads any more.
    const resolved = this.#resolved;
    const loaded = await this.#loadAll(namespace, names);
    const set = this.#setOf(namespace, loaded);
    resolved.set(policies, { ofEntity, set: new WeakRef(set) });
    return this.#aclIn(set, entry);
  }

  #resolvedSet({ namespace, policies }: PolicyHolder, ofEntity: readonly string[]): PolicySet | undefined {
    const known = this.#resolved.get(policies);
    const set = known?.ofEntity === ofEntity ? known.set.deref() : undefined;
    if (set?.namespace.id !== namespace.id || set.namespace.path !== namespace.path) return undefined;
    return set.expiresMs > this.#deps.clock.nowMs() ? set : undefined;
  }

  async aclOf(namespace: NamespaceRef, policies: readonly string[], token = NOBODY): Promise<Acl> {
    if (isRoot(namespace, policies)) return ROOT_ACL;
    const loaded = await this.#loadAll(namespace, policies);
    return this.#compile(namespace, loaded, token);
  }

  /** Waits for the turn that compiling them needs, and then loads them again: one may have been changed or deleted. */
  async #loadAll(namespace: NamespaceRef, names: readonly string[]): Promise<readonly (LoadedPolicy | undefined)[]> {
    const sorted = [...new Set(names)].sort();
    const loadEach = (): Promise<(LoadedPolicy | undefined)[]> =>
      Promise.all(sorted.map((name) => this.#load(namespace.id, name)));
    const loaded = await loadEach();
    const turn = this.#turnFor(namespace, loaded);
    return isPromise(turn) ? turn.then(loadEach) : loaded;
  }

  /** Precedes `#compile`. Requests that need the same large set share one turn of the event loop. */
  #turnFor(namespace: NamespaceRef, loaded: readonly (LoadedPolicy | undefined)[]): MaybePromise<void> {
    const live = loaded.filter((policy) => policy !== undefined);
    const key = PolicySet.keyOf(namespace, live);
    if (this.#sets.get(key)) return undefined;
    const turn =
      this.#turns.get(key) ?? ownTurn(PASSES * live.reduce((sum, { stored }) => sum + stored.text.length, 0));
    if (!isPromise(turn)) return undefined;
    this.#turns.set(key, turn);
    return turn.finally(() => this.#turns.delete(key));
  }

  #compile(
    namespace: NamespaceRef,
    loaded: readonly (LoadedPolicy | undefined)[],
    token: TokenIdentity,
  ): MaybePromise<CompiledAcl> {
    return this.#aclIn(this.#setOf(namespace, loaded), token);
  }

  #setOf(namespace: NamespaceRef, loaded: readonly (LoadedPolicy | undefined)[]): PolicySet {
    const live = loaded.filter((policy) => policy !== undefined);
    const set = this.#sets.get(PolicySet.keyOf(namespace, live)) ?? new PolicySet(namespace, live, this.#deps);
    // At once, for the other requests of this turn.
    this.#sets.set(set.key, set);
    return set;
  }

  #aclIn(set: PolicySet, token: TokenIdentity, entityVersion?: string): MaybePromise<CompiledAcl> {
    return whenReady(set.aclFor(token, entityVersion), (acl) => {
      // At each use, since it grows.
      this.#sets.set(set.key, set);
      return acl;
    });
  }

  async namesOf(entry: PolicyHolder, namespace = entry.namespace): Promise<readonly string[]> {
    const { policies, descendantPolicies } = await this.#entityOf(entry);
    if (namespace.id === entry.namespace.id) return [...new Set([...entry.policies, ...policies])];
    return descendantPolicies.find((each) => each.namespace.id === namespace.id)?.policies ?? [];
  }

  async ifChanged(
    namespace: NamespaceRef,
    as: string,
    text: string | undefined,
  ): Promise<(entry: TokenEntry, address: string) => Promise<Acl>> {
    const name = foldName(as);
    const before = (await this.get(namespace, name)) ?? newPolicy(namespace.id, name);
    const changed = text === undefined ? undefined : loadChanged(before, text);
    return async (entry, address) =>
      this.aclFor(entry, address, undefined, async (now, holder) => {
        const names = [...(await this.namesOf(holder, namespace))].sort();
        if (!names.includes(name)) return now;
        const loaded = await Promise.all(names.map((one) => (one === name ? changed : this.#load(namespace.id, one))));
        await this.#turnFor(namespace, loaded);
        const acl = (await this.#compile(namespace, loaded, holder)).at(address);
        return now instanceof LayeredAcl ? now.replacing(namespace, acl) : acl;
      });
  }

  /** As they are written. None for a policy that is missing or has expired. */
  async rulesOf(namespace: NamespaceRef, name: string): Promise<LoadedPolicy['parsed']['rules']> {
    return (await this.#load(namespace.id, name))?.parsed.rules ?? [];
  }

  async silentRules(entry: TokenEntry, namespace = entry.namespace): Promise<readonly SilentRule[]> {
    const identity = valuesFor(
      entry.entityId === '' ? undefined : await this.#deps.identity.entityOf(entry, namespace),
    );
    const found = (await this.namesOf(entry, namespace)).map(async (name) => {
      const loaded = await this.#deps.backend.getParsed(recordKey(namespace.id, name), parseLoaded);
      if (!loaded) return [];
      return silentRulesOf(loaded.stored, loaded.parsed.rules, namespace, identity, this.#hasExpired(loaded.stored));
    });
    return (await Promise.all(found)).flat();
  }

  async #load(namespaceId: string, name: string): Promise<LoadedPolicy | undefined> {
    if (name === 'root') return undefined;
    if (name === 'response-wrapping' || name === 'control-group') return WRAPPING;
    const loaded = await this.#deps.backend.getParsed(recordKey(namespaceId, name), parseLoaded);
    return loaded && !this.#hasExpired(loaded.stored) ? loaded : builtIn(namespaceId, name);
  }

  #hasExpired(policy: StoredPolicy): boolean {
    return policy.expiresMs !== 0 && policy.expiresMs <= this.#deps.clock.nowMs();
  }

  #applied(batch: AppliedBatch): void {
    if (!batch.everything && !changedFolders(batch.keys).some((folder) => isRecordOf(folder, POLICY_RECORDS))) return;
    this.#resolved = new WeakMap();
    this.#layers = new WeakMap();
    if (batch.everything) this.#sets.clear();
  }
}

const atAddress = (acl: Acl, address: string | undefined): Acl =>
  address !== undefined && acl instanceof CompiledAcl ? acl.at(address) : acl;

const isRoot = (namespace: NamespaceRef, names: readonly string[]): boolean =>
  namespace.id === ROOT_NAMESPACE.id && names.includes('root');

function plainFirst(a: string, b: string): number {
  const inFolder = Number(a.includes('/')) - Number(b.includes('/'));
  return inFolder !== 0 ? inFolder : a < b ? -1 : 1;
}

/** @param required whether the write itself asks for it from now on */
function checkAndSet(before: StoredPolicy | undefined, cas: number | undefined, required: boolean): void {
  if (cas === undefined) {
    if (required || before?.casRequired) throw badRequest('check-and-set parameter required for this call');
    return;
  }
  const expected = before?.version ?? -1;
  if (cas !== expected && !(cas === 0 && !before))
    throw new RequestError('bad-request', 'check-and-set parameter did not match the current version', {
      detail: { type: 'cas-mismatch' },
    });
}

const recordsOf = (namespaceId: string): string => `${placeOf(namespaceId)}${POLICY_RECORDS}${namespaceId}/`;

/** Hashed, since a name may be as long as a key. */
export const historyKey = (namespaceId: string, name: string): string =>
  placeOf(namespaceId) + POLICY_HISTORY + hash('sha256', name, 'hex');

/** Names are one segment, whatever they hold. */
export const recordKey = (namespaceId: string, name: string): string =>
  recordsOf(namespaceId) + encodeURIComponent(name);

/** Nothing for a key that no policy has: somebody wrote it into the storage. */
function nameOfRecord(segment: string): readonly string[] {
  try {
    return [decodeURIComponent(segment)];
  } catch (error) {
    if (error instanceof URIError) return [];
    throw error;
  }
}

function putPolicy(tx: Transaction, policy: StoredPolicy): void {
  tx.put(recordKey(policy.namespaceId, policy.name), encodeJson(policy));
}
