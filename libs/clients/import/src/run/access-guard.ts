import type { Step } from '../translate/found.ts';
import type { Part } from './part.ts';

type GuardedPart = Pick<Part, 'name' | 'namespace' | 'access'>;

/** Request fields that name policies; `value` is that of GitHub's mappings. */
const POLICY_FIELDS = ['policies', 'token_policies', 'allowed_policies', 'unregistered_user_policies', 'value'];

function policiesOf({ body }: Step): readonly string[] {
  const fields = typeof body === 'function' ? body() : body;
  return POLICY_FIELDS.flatMap((name) => fields[name])
    .flatMap((value) => (typeof value === 'string' ? value.split(',') : []))
    .map((name) => name.trim().toLowerCase());
}

/**
 * Keeps an incomplete import from granting more than the source did. A missing policy, entity, group, MFA enforcement
 * or CRL may have been the one that denied access, so the credentials that it could apply to are held back.
 */
export class AccessGuard {
  /** By namespace: the policies that were not imported. */
  readonly #missing = new Map<string, Set<string>>();
  /** By namespace: why no credentials are imported there or below. */
  readonly #heldNamespaces = new Map<string, string>();
  /** By part: why the rest of it is held back. */
  readonly #heldParts = new Map<string, string>();

  /** Whether anything has failed that could hold back a step. */
  get isAlerted(): boolean {
    return this.#missing.size + this.#heldNamespaces.size + this.#heldParts.size > 0;
  }

  /** Call it for each step, in order. @returns why the step is held back */
  check(part: GuardedPart, step: Step): string | undefined {
    if (part.access === undefined) return undefined;
    const cause = (part.access === 'grants' ? this.#holdOf(part) : undefined) ?? this.#missingPolicy(part, step);
    return cause && `held back because ${cause} was not imported, which could widen access`;
  }

  /** A step was rejected or held back. */
  noteFailure({ name, namespace = '', access }: GuardedPart, { what, policyName, restricts }: Step): void {
    if (policyName !== undefined) {
      this.#missing.set(namespace, (this.#missing.get(namespace) ?? new Set<string>()).add(policyName.toLowerCase()));
      // Tokens get it without naming it.
      if (policyName === 'default') keepFirst(this.#heldNamespaces, namespace, 'the policy "default"');
    } else if (restricts && access === 'grants') keepFirst(this.#heldParts, name, `one of the ${what} of ${name}`);
    else if (restricts) keepFirst(this.#heldNamespaces, namespace, `one of the ${what}`);
  }

  #holdOf({ name, namespace = '' }: GuardedPart): string | undefined {
    for (const [path, cause] of this.#heldNamespaces) if (namespace.startsWith(path)) return cause;
    return this.#heldParts.get(name);
  }

  #missingPolicy({ namespace = '' }: GuardedPart, step: Step): string | undefined {
    const missing = this.#missing.get(namespace);
    if (!missing) return undefined;
    const named = policiesOf(step);
    // A templated name may stand for any policy.
    const name =
      step.needsAllPolicies || named.some((each) => each.includes('{{'))
        ? [...missing][0]
        : named.find((each) => missing.has(each));
    return name && `the policy "${name}"`;
  }
}

function keepFirst(causes: Map<string, string>, key: string, cause: string): void {
  if (!causes.has(key)) causes.set(key, cause);
}
