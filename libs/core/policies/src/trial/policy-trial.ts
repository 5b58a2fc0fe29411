import type { Acl, Identity, PolicyStore, Principal, Router, TokenEntry, TokenStore } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { EntityView, NamespaceRef } from '@coffer/sdk';
import { parseStoredPolicy } from '../parse-policy.ts';
import { compare, placesOf } from './compare.ts';
import type { Change, Place } from './compare.ts';
import { lintPolicy } from './lint-rules.ts';
import type { Finding } from './lint-rules.ts';

export interface PolicyTrialDeps {
  readonly policies: Pick<PolicyStore, 'get' | 'aclFor' | 'ifChanged' | 'namesOf'>;
  readonly tokens: Pick<TokenStore, 'all'>;
  readonly identity: Pick<Identity, 'entity' | 'memberNamespaces'>;
  readonly router: Pick<Router, 'route'>;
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
  readonly tokens: number;
  readonly changes: readonly Change[];
}

export interface TrialResult {
  readonly findings: readonly Finding[];
  /** For who has this policy alone. */
  readonly changes: readonly Change[];
  /** Those for whom something changes. */
  readonly holders: readonly Holder[];
  /** How many tokens have the policy. */
  readonly tokens: number;
  /** Whether all tokens were looked at. */
  readonly complete: boolean;
}

/** Tokens that are looked at: a trial is no reason to keep a node busy. */
const TOKENS_MAX = 100_000;
/** Holders that are told. */
const HOLDERS_MAX = 1000;
/** Changes that are told, those of all holders together. */
const CHANGES_MAX = 10_000;
/** Places that are compared, for each set of policies that tokens have. */
const PLACES_MAX = 100_000;
/** What it takes to compile another set, in places. */
const PLACES_FOR_RULES = 10;
/** A namespace may not list the members of an ancestor's groups. An ID would let it look up the name. */
const ANCESTOR_MEMBERS = 'members from ancestor namespaces';

/** What changes for tokens of the same policies. */
interface Compared {
  readonly changes: readonly Change[];
  /** The same, to tell holders apart. */
  readonly text: string;
}

/** An entity that a login has made is called after its login: its own name says nothing to people. */
const nameOf = ({ name, aliases }: EntityView): string =>
  (/^entity_[\da-f-]+$/.test(name) ? aliases[0]?.name : undefined) ?? name;

/** Tells who gains and who loses by a change of a policy, before it is written. */
export class PolicyTrial {
  readonly #deps: PolicyTrialDeps;

  constructor(deps: PolicyTrialDeps) {
    this.#deps = deps;
  }

  /** @throws RequestError `bad-request` for a policy that cannot be parsed */
  async run(proposal: Proposal, author: Principal): Promise<TrialResult> {
    const { policies, router } = this.#deps;
    const { namespace, name, text, paths, address } = proposal;
    const findings = text === undefined ? [] : await lintPolicy(router, namespace, text, author);
    const before = await policies.get(namespace, name);
    const rules = [before?.text, text].flatMap((one) => (one === undefined ? [] : parseStoredPolicy(name, one).rules));
    const places = [...placesOf(rules), ...paths.map((path): Place => ({ name: path, path }))];
    const after = await policies.ifChanged(namespace, name, text);
    const alone = { policies: [name], entityId: '', noIdentityPolicies: true, namespace } as unknown as TokenEntry;
    // Tokens with the same policies have the same compiled rules.
    const known = new WeakMap<Acl, Compared>();
    let looked = 0;
    const changesFor = async (entry: TokenEntry): Promise<Compared | undefined> => {
      const now = await policies.aclFor(entry, address);
      const before = known.get(now);
      if (before || looked > PLACES_MAX) return before;
      looked += places.length + PLACES_FOR_RULES;
      const changes = await compare(namespace, now, await after(entry, address), places);
      const compared = { changes, text: JSON.stringify(changes) };
      known.set(now, compared);
      return compared;
    };
    const own = await changesFor(alone);
    return { findings, changes: own?.changes ?? [], ...(await this.#holders(proposal, changesFor)) };
  }

  /** Tokens of ancestors have a namespace's policies through its groups. */
  async *#candidates(namespace: NamespaceRef): AsyncGenerator<TokenEntry> {
    const { tokens, identity } = this.#deps;
    for (const home of [namespace, ...(await identity.memberNamespaces(namespace))]) yield* tokens.all(home);
  }

  async #holders(
    { namespace, name }: Proposal,
    changesFor: (entry: TokenEntry) => Promise<Compared | undefined>,
  ): Promise<Pick<TrialResult, 'holders' | 'tokens' | 'complete'>> {
    const { policies, identity } = this.#deps;
    const holders = new Map<string, Holder>();
    let [seen, having, told] = [0, 0, 0];
    const result = (complete: boolean): Pick<TrialResult, 'holders' | 'tokens' | 'complete'> => ({
      holders: [...holders.values()],
      tokens: having,
      complete,
    });
    for await (const entry of this.#candidates(namespace)) {
      await loopShare();
      if (++seen > TOKENS_MAX) return result(false);
      if (!(await policies.namesOf(entry, namespace)).includes(name)) continue;
      having++;
      const compared = await changesFor(entry);
      if (!compared) return result(false);
      const { changes, text } = compared;
      if (changes.length === 0) continue;
      const entity = entry.entityId === '' ? undefined : await identity.entity(entry.entityId);
      const ownName = entity ? nameOf(entity) : entry.displayName;
      const who = entry.namespace.id === namespace.id ? ownName : ANCESTOR_MEMBERS;
      const key = JSON.stringify([who, text]);
      const known = holders.get(key);
      if (known) {
        holders.set(key, { ...known, tokens: known.tokens + 1 });
        continue;
      }
      told += changes.length;
      if (holders.size >= HOLDERS_MAX || told > CHANGES_MAX) return result(false);
      holders.set(key, { name: who, tokens: 1, changes });
    }
    return result(true);
  }
}
