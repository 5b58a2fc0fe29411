import { inParallel } from '@coffer/kernel';
import { policyMfaMethods } from '../policy-mfa-methods.ts';
import { isData } from './objects.ts';
import type { Data } from './objects.ts';
import { Unreadable } from './reader.ts';
import type { Reader } from './reader.ts';

/** Why a rule with `mfa_methods` denies its path in Coffer. */
export interface StepUpProblem {
  readonly object: string;
  /** `unknown`: it could not be checked, or the source may deny the same. */
  readonly kind: 'unusable' | 'unknown';
  readonly reason: string;
}

/** An entry of a policy's `mfa_methods`. */
interface Use {
  readonly namespace: string;
  readonly policy: string;
  readonly name: string;
}

interface Entity {
  readonly object: string;
  readonly methodIds: readonly unknown[];
  readonly policyPaths: readonly string[];
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const policyPath = (namespace: string, name: string): string => `${namespace}sys/policies/acl/${name}`;

/** Finds the step-up MFA requirements of Coffer's policies that its users cannot meet. */
export class StepUpCheck {
  readonly #reader: Reader;
  readonly #namespaces: string[] = [];
  readonly #uses: Use[] = [];
  readonly #lists = new Map<string, readonly Data[]>();
  #entities: Promise<readonly Entity[]> | undefined;

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  /** After `run`: the methods that the policies of a namespace and its descendants name. */
  namedWithin(path: string): readonly string[] {
    return this.#uses.filter(({ namespace }) => namespace.startsWith(path)).map(({ name }) => name);
  }

  /** @throws ConnectionError */
  async run(): Promise<readonly StepUpProblem[]> {
    const problems: StepUpProblem[] = [];
    try {
      for await (const namespace of this.#reader.namespaces()) {
        this.#namespaces.push(namespace);
        await this.#readPolicies(namespace, '');
      }
      for (const use of this.#uses) for await (const problem of this.#problemsOf(use)) problems.push(problem);
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
      const reason = `the MFA methods that policies name could not be checked: ${error.message}`;
      problems.push({ object: 'sys/mfa/method', kind: 'unknown', reason });
    }
    return problems.sort((a, b) => b.kind.localeCompare(a.kind) || a.object.localeCompare(b.object));
  }

  async #readPolicies(namespace: string, folder: string): Promise<void> {
    await inParallel(await this.#reader.list(policyPath(namespace, folder)), async (key) => {
      const policy = folder + key;
      if (key.endsWith('/')) return this.#readPolicies(namespace, policy);
      const text = policy === 'root' ? undefined : (await this.#reader.read(policyPath(namespace, policy)))?.policy;
      if (typeof text === 'string')
        this.#uses.push(...policyMfaMethods(text).map((name) => ({ namespace, policy, name })));
    });
  }

  async *#problemsOf({ namespace, policy, name }: Use): AsyncGenerator<StepUpProblem> {
    const path = policyPath(namespace, policy);
    const method = (await this.#inForce(namespace, 'method')).find((each) =>
      [each.id, each.name, String(each.namespace_path) + String(each.name)].includes(name),
    );
    const fault = method ? await this.#faultOf(method, namespace) : 'does not exist';
    if (fault !== undefined) yield { object: path, kind: 'unusable', reason: `the MFA method "${name}" ${fault}` };
    else if (method?.type === 'totp')
      for (const { object, methodIds, policyPaths } of await this.#allEntities())
        if (policyPaths.includes(path) && !methodIds.includes(method.id))
          yield { object, kind: 'unknown', reason: `not enrolled in "${name}", which its policy "${policy}" requires` };
  }

  async #faultOf(method: Data, namespace: string): Promise<string | undefined> {
    const { id, type, mount_accessor: accessor } = method;
    if (type === 'totp')
      return (await this.#allEntities()).some(({ methodIds }) => methodIds.includes(id))
        ? undefined
        : 'has no enrolled user';
    const home = String(method.namespace_path);
    // With `token/` alone, the namespace has no users of its own.
    if (home !== namespace && (await this.#authAccessors(namespace)).length > 1) {
      const isShared = (await this.#inForce(namespace, 'login-enforcement')).some(
        (rule) => listOf(rule.mfa_method_ids).includes(id) && listOf(rule.auth_method_types).length > 0,
      );
      if (!isShared) return 'is a push method of an ancestor: create one in this namespace';
    }
    if (accessor && !(await this.#authAccessors(home)).includes(accessor))
      return 'names an auth method that is disabled';
    return undefined;
  }

  async #authAccessors(namespace: string): Promise<readonly unknown[]> {
    const mounts = Object.values((await this.#reader.read(`${namespace}sys/auth`)) ?? {});
    return mounts.filter(isData).map(({ accessor }) => accessor);
  }

  /** Of a namespace and its ancestors, the nearest first. */
  async #inForce(namespace: string, kind: 'method' | 'login-enforcement'): Promise<readonly Data[]> {
    const paths = this.#namespaces
      .filter((path) => namespace.startsWith(path))
      .map((path) => `${path}identity/mfa/${kind}`);
    for (const path of paths.filter((each) => !this.#lists.has(each))) {
      const all = await Array.fromAsync(await this.#reader.list(path), (key) => this.#reader.read(`${path}/${key}`));
      this.#lists.set(path, all.filter(isData));
    }
    return paths.reverse().flatMap((path) => this.#lists.get(path) ?? []);
  }

  #allEntities(): Promise<readonly Entity[]> {
    return (this.#entities ??= this.#readEntities());
  }

  async #readEntities(): Promise<readonly Entity[]> {
    const entities: Entity[] = [];
    for (const namespace of this.#namespaces)
      await inParallel(await this.#reader.list(`${namespace}identity/entity/id`), async (id) => {
        const object = `${namespace}identity/entity/id/${id}`;
        const access = (await this.#reader.read(`${object}/access`)) ?? {};
        const grants: readonly Data[] = [
          { ...access, namespace_path: namespace },
          ...listOf(access.namespaces).filter(isData),
        ];
        const policyPaths = grants.flatMap(({ namespace_path: path, policies }) =>
          listOf(policies)
            .filter(isData)
            .map(({ name }) => policyPath(String(path), String(name))),
        );
        entities.push({ object, methodIds: listOf(access.enrolled_mfa_method_ids), policyPaths });
      });
    return entities;
  }
}
