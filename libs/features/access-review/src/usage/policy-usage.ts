import type { KnownParts, PartContext, StoredPolicy } from '@coffer/core-api';
import type { CompiledAcl, LoadedPolicy, PathRule } from '@coffer/core-policies/analysis';
import { PolicySet, isConditional, load, loadChanged, writeRule } from '@coffer/core-policies/analysis';
import { OTHER_ADDRESSES } from '@coffer/feature-usage';
import type { UsageGroup } from '@coffer/feature-usage';
import { BoundedCache, loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { loginOf } from '../evaluate/evaluator.ts';
import { narrowRules } from './narrow-rules.ts';
import type { Narrowed } from './narrow-rules.ts';
import { replay } from './replay.ts';
import type { Regression } from './replay.ts';
import { RuleUses } from './rule-use.ts';
import type { RuleUse } from './rule-use.ts';

export type PolicyUsageDeps = Pick<PartContext, 'clock'> &
  Pick<KnownParts, 'identity' | 'mounts' | 'namespaces' | 'policies' | 'router' | 'tokens' | 'usage'>;

/** `limits`: it must grant their requests. `conditions`: only its MFA, approvals and CIDR blocks hold. */
type Inheritance = 'limits' | 'conditions' | 'none';

const COMPILED_BYTES_MAX = 2 ** 26;
const NO_RULES = '# No rule was used.\n';

/** Evaluates the recorded requests of one report against today's policies. */
export class PolicyUsage {
  /** Requests that the policy granted at the time, and that none of its rules grants today. */
  unattributed = 0;
  /** The most recent requests to a path that `checksOtherPaths`. */
  indirect: UsageGroup | undefined;
  /** The same for searches. A proposal keeps the `list` that they use; another text may restrict it. */
  search: UsageGroup | undefined;
  readonly #deps: PolicyUsageDeps;
  readonly #request: Request;
  readonly #groups: readonly UsageGroup[];
  readonly #uses: RuleUses;
  /** The other policies of the namespace, by name. */
  readonly #others = new Map<string, LoadedPolicy>();
  readonly #sets = new BoundedCache<string, PolicySet>(COMPILED_BYTES_MAX, (set) => set.bytes);
  #createdTokens: Promise<Inheritance> | undefined;

  private constructor(deps: PolicyUsageDeps, request: Request, policy: StoredPolicy, groups: readonly UsageGroup[]) {
    this.#deps = deps;
    this.#request = request;
    this.#groups = groups;
    this.#uses = new RuleUses(load(policy), deps.router);
  }

  static async of(
    deps: PolicyUsageDeps,
    request: Request,
    policy: StoredPolicy,
    groups: readonly UsageGroup[],
  ): Promise<PolicyUsage> {
    const { policies, namespaces, mounts } = deps;
    const usage = new PolicyUsage(deps, request, policy, groups);
    for (const name of await policies.list(request.namespace)) {
      await loopShare();
      const other = name === policy.name ? undefined : await policies.get(request.namespace, name);
      if (other) usage.#others.set(name, load(other));
    }
    for (const id of new Set(groups.map(({ namespace }) => namespace.id))) {
      const namespace = id === ROOT_NAMESPACE.id ? undefined : await namespaces.byId(id);
      if (namespace) await mounts.awaken(namespace);
    }
    let listsFolders = false;
    for (const group of groups) {
      const isAttributed = usage.#uses.add(await usage.#aclOf(group, usage.#uses.policy), group);
      if (!isAttributed && group.wasGranted) usage.unattributed += group.count;
      // The group's own namespace may be deleted. All have the same `sys/`.
      const checks = deps.router.route(request.namespace, group.path)?.path?.checksOtherPaths;
      if (checks === 'search') usage.search ??= group;
      else if (checks) usage.indirect ??= group;
      listsFolders ||= typeof checks === 'string';
    }
    if (listsFolders) usage.#keepSecretLists();
    return usage;
  }

  /** Searches, by which the web UI lists secrets, and transfers check `list` on folders that are not recorded. */
  #keepSecretLists(): void {
    for (const use of this.#uses.uses) {
      const mount = this.#deps.router.mount(this.#request.namespace, use.rule.path);
      if (!use.rule.capabilities.has('list') || (mount && !mount.type.secrets)) continue;
      use.needed.add('list');
      use.paths = undefined;
    }
  }

  /**
   * @param doubt why no capability without a recorded use may be taken away, if so
   * @throws RequestError `bad-request` for a stored text that no longer parses
   */
  async propose(
    exactPaths: boolean,
    doubt: string | undefined,
  ): Promise<{ readonly text: string; readonly rules: readonly (RuleUse & Narrowed)[] }> {
    const { stored, parsed } = this.#uses.policy;
    if (parsed.rules.some(({ reach }) => reach !== undefined))
      throw badRequest(`policy "${stored.name}" cannot be parsed, and denies everything: write it again`);
    const others = [...this.#others.values()].flatMap((other) => other.parsed.rules);
    const { signal } = this.#request;
    const { uses } = this.#uses;
    const bindsCreatedTokens = (await this.createdTokens()) !== 'none';
    const narrowing = { others, exactPaths, keepsTemplates: this.unattributed > 0, bindsCreatedTokens, signal };
    const kept = (use: RuleUse): RuleUse & Narrowed => ({
      ...use,
      action: 'keep',
      rules: [use.rule],
      note: doubt ?? '',
    });
    const rules = doubt === undefined ? await narrowRules(uses, narrowing) : uses.map(kept);
    // Writing the text alone would make a temporary policy permanent.
    const expiring = (rule: PathRule): PathRule =>
      stored.expiresMs === 0 ? rule : { ...rule, expiresMs: Math.min(rule.expiresMs ?? Infinity, stored.expiresMs) };
    return { rules, text: rules.flatMap((one) => one.rules.map(expiring).map(writeRule)).join('\n') || NO_RULES };
  }

  /** The requests that another text would deny, or might. */
  async regressions(text: string): Promise<readonly (UsageGroup & Regression)[]> {
    const { policy } = this.#uses;
    const changed = loadChanged(policy.stored, text);
    const found: (UsageGroup & Regression)[] = [];
    for (const group of this.#groups) {
      const regression = replay(
        await this.#aclOf(group, policy),
        await this.#aclOf(group, changed),
        group,
        this.#deps.router,
      );
      if (regression) found.push({ ...group, ...regression });
    }
    return found;
  }

  /** What the policy does to valid tokens that lack it, through the tokens that created them. */
  createdTokens(): Promise<Inheritance> {
    return (this.#createdTokens ??= this.#searchCreatedTokens());
  }

  async #searchCreatedTokens(): Promise<Inheritance> {
    let found: Inheritance = 'none';
    const { namespace } = this.#request;
    const { name } = this.#uses.policy.stored;
    for await (const token of this.#deps.tokens.all(namespace)) {
      await loopShare();
      if (token.policies.includes(name)) continue;
      const creators = token.creators ?? [];
      if (creators.some(({ isLimit, policies }) => isLimit && policies.includes(name))) return 'limits';
      for (const creator of creators)
        if (found === 'none' && (await this.#deps.policies.namesOf(creator, namespace)).includes(name))
          found = 'conditions';
    }
    return found;
  }

  /** Whether another text has a new rule with a condition that all created tokens keep. */
  addsConditions(text: string): boolean {
    const conditional = ({ parsed }: LoadedPolicy): readonly string[] =>
      parsed.rules.filter(isConditional).map((rule) => writeRule({ ...rule, expiresMs: 0 }));
    const { policy } = this.#uses;
    const known = new Set(conditional(policy));
    return conditional(loadChanged(policy.stored, text)).some((rule) => !known.has(rule));
  }

  /** The caller's rules, with one version of the policy. */
  async #aclOf({ client }: UsageGroup, version: LoadedPolicy): Promise<CompiledAcl> {
    const { namespace, signal } = this.#request;
    await loopShare();
    signal.throwIfAborted();
    const { policies = [], entityId = '', displayName = '', address = '' } = client ?? {};
    const loaded = policies.flatMap((name) =>
      name === version.stored.name ? version : (this.#others.get(name) ?? []),
    );
    const set = this.#sets.get(PolicySet.keyOf(namespace, loaded)) ?? new PolicySet(namespace, loaded, this.#deps);
    const acl = await set.aclFor({ entityId, ...(await loginOf(this.#deps, { entityId, displayName })) });
    this.#sets.set(set.key, set);
    return acl.at(address === OTHER_ADDRESSES ? '' : address);
  }
}
