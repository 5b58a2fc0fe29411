import type {
  Acl,
  Authorizer,
  Identity,
  NamespaceTree,
  PolicyHolder,
  PolicyStore,
  Principal,
  TokenEntry,
  TokenStore,
} from '@coffer/core-api';
import { isRoleAlias, publicAliasNames } from '@coffer/core-authorizer';
import { CompiledAcl, lintPolicy, newPolicy, parsePolicy, protectionWarnings } from '@coffer/core-policies/analysis';
import type { Finding, NameRouter, PathRule, ProtectionDeps } from '@coffer/core-policies/analysis';
import { clientName, loopShare, mapInSlices } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { EntityView, NamespaceRef } from '@coffer/sdk';
import { compare } from './compare.ts';
import type { Change, Place } from './compare.ts';
import type { IdleLogin, IdleSearch } from './idle-logins.ts';
import { PolicyEdit } from './policy-edit.ts';

export interface PolicyTrialDeps extends ProtectionDeps {
  readonly policies: Pick<PolicyStore, 'get' | 'aclFor' | 'ifChanged' | 'namesOf'>;
  readonly tokens: Pick<TokenStore, 'all' | 'creatorsOf'>;
  readonly identity: Pick<Identity, 'entity' | 'entityOf' | 'hasApproverGroup' | 'isAgentCeiling' | 'memberNamespaces'>;
  readonly namespaces: Pick<NamespaceTree, 'below'>;
  readonly idleLogins: (search: IdleSearch) => Promise<readonly IdleLogin[]>;
  readonly router: NameRouter;
  readonly authorizer: Pick<Authorizer, 'storedPathsOf'>;
  readonly clock: Clock;
}

/** A policy as it would be. */
export interface Proposal {
  readonly namespace: NamespaceRef;
  readonly name: string;
  /** Undefined: it would be deleted. */
  readonly text: string | undefined;
  /** Looked at besides those that the policy names. */
  readonly paths: readonly string[];
  /** Of the clients whose rights are compared. */
  readonly address: string;
}

/** Tokens of one entity, or of one name. */
export interface Holder {
  readonly name: string;
  readonly client_name: string;
  readonly tokens: number;
  readonly changes: readonly Change[];
}

export interface TrialResult {
  readonly findings: readonly Finding[];
  /** For who has this policy alone. */
  readonly changes: readonly Change[];
  /** Those for whom something changes. */
  readonly holders: readonly Holder[];
  readonly idle: readonly IdleLogin[];
  /** How many tokens have the policy. */
  readonly tokens: number;
  /** Whether all tokens were looked at. */
  readonly complete: boolean;
  /** Effects that could not be evaluated. */
  readonly unknown: readonly string[];
}

/** Tokens that are looked at: a trial is no reason to keep a node busy. */
const TOKENS_MAX = 100_000;
/** Holders that are told. */
const HOLDERS_MAX = 1000;
const CLIENT_NAMES_MAX = 3;
/** Changes that are told, those of all holders together. */
const CHANGES_MAX = 10_000;
/** Places that are compared, for each set of policies that tokens have. */
const PLACES_MAX = 100_000;
/** What it takes to compile another set, in places. */
const PLACES_FOR_RULES = 10;
/** What it takes to compare conditions, in places. */
const PLACES_FOR_CONDITIONS = 5;
/** A namespace may not list the members of an ancestor's groups. An ID would let it look up the name. */
const ANCESTOR_MEMBERS = 'members from ancestor namespaces';
const DESCENDANT_TOKENS = 'tokens in descendant namespaces';

/** What changes for tokens of the same policies. */
interface Compared {
  readonly changes: readonly Change[];
  /** The same, to tell holders apart. */
  readonly text: string;
}

/** @param chain the token and its creators @returns undefined once the budget is spent */
type ChangesFor = (entry: TokenEntry, chain: readonly PolicyHolder[]) => Promise<Compared | undefined>;

/** An entity that a login has made is called after its login: its own name says nothing to people. */
const nameOf = (entity: EntityView): string =>
  (/^entity_[\da-f-]+$/.test(entity.name) ? publicAliasNames(entity)[0] : undefined) ?? entity.name;

/** Tells who gains and who loses by a change of a policy, before it is written. */
export class PolicyTrial {
  readonly #deps: PolicyTrialDeps;

  constructor(deps: PolicyTrialDeps) {
    this.#deps = deps;
  }

  /** @throws RequestError `bad-request` for a policy that cannot be parsed */
  async run(proposal: Proposal, author: Principal): Promise<TrialResult> {
    const { policies, identity, router, clock } = this.#deps;
    const { namespace, name, text, paths, address } = proposal;
    const written = text === undefined ? undefined : { text, rules: parsePolicy('', text).rules };
    const lint = written ? await lintPolicy(router, namespace, written, author) : [];
    const stored = (await policies.get(namespace, name)) ?? newPolicy(namespace.id, name);
    const edit = new PolicyEdit(stored, text, clock.nowMs());
    const findings = [
      ...(await protectionWarnings(this.#deps, namespace, { name, rules: edit.after }, author)),
      ...lint,
    ];
    if (await identity.isAgentCeiling(namespace, name))
      edit.unknown.add("The policy limits an agent's token. That effect was not evaluated.");
    const asked = await this.#askedPlaces(namespace, paths, edit);
    const after = await policies.ifChanged(namespace, name, text);
    let looked = 0;
    const compareFor = async (now: Acl, then: Acl, entities: (EntityView | undefined)[]): Promise<Compared> => {
      const places = [...edit.placesFor(entities, await this.#roleAliases(entities)), ...asked];
      looked += places.reduce((sum, { isEdited }) => sum + (isEdited ? PLACES_FOR_CONDITIONS : 1), PLACES_FOR_RULES);
      const changes = await compare(namespace, now, then, places);
      return { changes, text: JSON.stringify(changes) };
    };
    const known = new Map<string, Compared>();
    const changesFor: ChangesFor = async (entry, chain) => {
      const { entityId, loginAlias, noIdentityPolicies } = entry;
      const own = [entry.namespace.id, entry.policies, entityId, loginAlias, noIdentityPolicies];
      const key = JSON.stringify([own, chain.slice(1)]);
      if (known.has(key) || looked > PLACES_MAX) return known.get(key);
      const entities = await Promise.all(
        chain.map(
          (one) => one.entityViews?.[namespace.id] ?? (one.entityId ? identity.entityOf(one, namespace) : undefined),
        ),
      );
      known.set(key, await compareFor(await policies.aclFor(entry, address), await after(entry, address), entities));
      return known.get(key);
    };
    // Templates stay as they are written, in its rules and in the places.
    const alone = (rules: readonly PathRule[]): Acl =>
      new CompiledAcl(
        [{ name, namespaceId: namespace.id, namespacePath: namespace.path, rules }],
        clock,
        router,
        address,
      );
    const { changes } = await compareFor(alone(edit.before), alone(edit.after), [undefined]);
    const live = await this.#holders(proposal, edit, changesFor);
    const compareIdle: IdleSearch['compare'] = async (now, then, entity) =>
      looked > PLACES_MAX ? undefined : (await compareFor(now, then, [entity])).changes;
    const search = { ...proposal, author, unknown: edit.unknown, compare: compareIdle };
    const idle = live.complete ? await this.#deps.idleLogins(search) : [];
    return { findings, changes, ...live, idle, unknown: [...edit.unknown] };
  }

  #askedPlaces(namespace: NamespaceRef, paths: readonly string[], edit: PolicyEdit): Promise<readonly Place[]> {
    return mapInSlices(paths, async (path) => ({
      name: path,
      path,
      isEdited: edit.editedPaths.size > 0,
      storedPaths: await this.#deps.authorizer.storedPathsOf({ namespace, path, operation: 'read' }),
    }));
  }

  /** Their IDs. A token's view of its entity has the metadata of its own login only, so this reads the stored one. */
  async #roleAliases(entities: readonly (EntityView | undefined)[]): Promise<ReadonlySet<string>> {
    const stored = await Promise.all(entities.map(async (one) => one && this.#deps.identity.entity(one.id)));
    const aliases = [...entities, ...stored].flatMap((one) => one?.aliases ?? []);
    return new Set(aliases.filter(isRoleAlias).map(({ id }) => id));
  }

  /** Tokens of ancestors have a namespace's policies through its groups. Holders can create tokens further down. */
  async *#candidates(namespace: NamespaceRef, { editedPaths }: PolicyEdit): AsyncGenerator<TokenEntry> {
    const { tokens, identity, namespaces } = this.#deps;
    const homes = [namespace, ...(await identity.memberNamespaces(namespace))];
    for (const home of homes) yield* tokens.all(home);
    const prefixes = [...editedPaths].map((path) => namespace.path + path.replace(/[+*{].*/s, ''));
    for await (const other of namespaces.below(homes.reduce((a, b) => (b.path < a.path ? b : a)))) {
      await loopShare();
      const isReached = prefixes.some((prefix) => prefix.startsWith(other.path) || other.path.startsWith(prefix));
      if (isReached && !homes.some(({ id }) => id === other.id)) yield* tokens.all(other);
    }
  }

  async #holders(
    { namespace, name }: Proposal,
    edit: PolicyEdit,
    changesFor: ChangesFor,
  ): Promise<Pick<TrialResult, 'holders' | 'tokens' | 'complete'>> {
    const { policies, identity, tokens } = this.#deps;
    const holders = new Map<string, Holder>();
    const clients = new Map<string, Set<string>>();
    let [seen, having, told] = [0, 0, 0];
    const result = (complete: boolean): Pick<TrialResult, 'holders' | 'tokens' | 'complete'> => ({
      holders: [...holders.values()],
      tokens: having,
      complete,
    });
    for await (const entry of this.#candidates(namespace, edit)) {
      await loopShare();
      if (++seen > TOKENS_MAX) return result(false);
      const isHome = entry.namespace.id === namespace.id;
      const chain = [entry, ...(await tokens.creatorsOf(entry))];
      const has = await Promise.all(chain.map(async (one) => (await policies.namesOf(one, namespace)).includes(name)));
      if (!has.includes(true)) continue;
      if (has[0]) having++;
      const compared = await changesFor(entry, chain);
      if (!compared) return result(false);
      const { changes, text } = compared;
      if (changes.length === 0) continue;
      const entity = entry.entityId === '' ? undefined : await identity.entity(entry.entityId);
      const ownName = entity ? nameOf(entity) : entry.displayName;
      const who = isHome ? ownName : entry.namespace.path < namespace.path ? ANCESTOR_MEMBERS : DESCENDANT_TOKENS;
      const key = JSON.stringify([who, text]);
      const names = clients.get(key) ?? new Set();
      const client = isHome ? clientName(entry) : who;
      clients.set(key, names.add(names.size < CLIENT_NAMES_MAX || names.has(client) ? client : '…'));
      const named = { name: who, client_name: [...names].join(', ') };
      const known = holders.get(key);
      if (known) {
        holders.set(key, { ...known, ...named, tokens: known.tokens + 1 });
        continue;
      }
      told += changes.length;
      if (holders.size >= HOLDERS_MAX || told > CHANGES_MAX) return result(false);
      holders.set(key, { ...named, tokens: 1, changes });
    }
    return result(true);
  }
}
