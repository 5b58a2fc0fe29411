import { isTemplated } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import { foldName } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Client } from './client.ts';
import type { Escalations } from './escalations.ts';
import type { ReportBuilder } from './report-builder.ts';
import type { Target } from './targets.ts';

interface Relevance {
  /** A rule may match one of the report's paths. */
  readonly mayMatch: boolean;
  readonly mayEscalate: boolean;
  /** The report's targets that a rule may match. All others are denied. */
  readonly targets: readonly Target[];
}

interface PolicyRelevance extends Relevance {
  /** The paths of its templated rules that may match. */
  readonly templates: string;
}

/** Compares the segments before the first `*` or template, as all spellings have them. It errs towards a match. */
function mayCover(pattern: string, foldedPath: string): boolean {
  const given = foldedPath.split('/');
  const wanted = foldName(pattern.replace(/[*{].*/s, '')).split('/');
  return wanted.every((part, at) => part.includes('+') || (given[at] ?? '').startsWith(part));
}

/** Spares the decision for clients whose policies cannot matter, and notes templates that only a login fills. */
export class PolicyFilter {
  readonly #report: ReportBuilder;
  readonly #escalations: Escalations;
  /** The folded path of each target. Undefined for all paths. */
  readonly #paths: ReadonlyMap<Target, string> | undefined;
  readonly #known = new Map<string, PolicyRelevance>();

  /** @param targets undefined for all paths */
  constructor(report: ReportBuilder, escalations: Escalations, targets: readonly Target[] | undefined) {
    this.#report = report;
    this.#escalations = escalations;
    this.#paths =
      targets && new Map(targets.map((target) => [target, foldName(`${target.namespace.path}${target.path}/`)]));
  }

  async of({ type, token, entityId, alternatives = [] }: Client): Promise<Relevance> {
    await loopShare();
    const entity = await this.#report.simulation.identity.resolve(token);
    const home = { ...token, policies: [...token.policies, ...entity.policies, ...alternatives.flat()] };
    const isRoot = home.policies.includes('root');
    const found = { mayMatch: isRoot, mayEscalate: false };
    const matched = new Set<Target>();
    const open = type === 'user' || entityId ? /\.aliases\.[^.]+\.metadata\./ : /\.aliases\./;
    for (const { namespace, policies } of [home, ...entity.descendantPolicies])
      for (const name of policies) {
        const key = `${namespace.id}/${name}`;
        let policy = this.#known.get(key);
        if (!policy) {
          policy = await this.#read(namespace, name);
          this.#known.set(key, policy);
        }
        found.mayMatch ||= policy.mayMatch;
        found.mayEscalate ||= policy.mayEscalate;
        for (const target of policy.targets) matched.add(target);
        if (type !== 'token' && open.test(policy.templates))
          this.#report.unknown.add(
            `The policy "${namespace.path}${name}" has a template that each login fills: new logins can differ.`,
          );
      }
    const targets = [...(this.#paths?.keys() ?? [])].filter((target) => isRoot || matched.has(target));
    return { ...found, targets };
  }

  /** Without the alternatives that cannot matter. It follows `of`. */
  narrowed(client: Client): Client {
    const matters = (name: string): boolean =>
      this.#known.get(`${client.token.namespace.id}/${name}`)?.mayMatch ?? true;
    const alternatives = client.type === 'role' && client.alternatives?.filter((names) => names.some(matters));
    return alternatives ? { ...client, alternatives } : client;
  }

  async #read(namespace: NamespaceRef, name: string): Promise<PolicyRelevance> {
    await loopShare();
    const rules = await this.#report.simulation.policies.rulesOf(namespace, name);
    const covered = rules.map(({ path }) => this.#targetsOf(namespace.path + path));
    const matching = rules.filter((_, at) => covered[at]?.length !== 0);
    const mayEscalate = rules.some(
      (rule) => this.#escalations.candidates(rule, namespace.path + rule.path.replace(/\{\{.*/s, '*')).length > 0,
    );
    const templates = matching.filter(isTemplated).map(({ path }) => path);
    const targets = [...new Set(covered.flatMap((ofRule = []) => ofRule))];
    return { mayMatch: matching.length > 0, mayEscalate, targets, templates: templates.join() };
  }

  /** Returns the targets that a rule's path may match; undefined if the report is about all paths. */
  #targetsOf(pattern: string): readonly Target[] | undefined {
    if (!this.#paths) return undefined;
    return [...this.#paths].filter(([, path]) => mayCover(pattern, path)).map(([target]) => target);
  }
}
