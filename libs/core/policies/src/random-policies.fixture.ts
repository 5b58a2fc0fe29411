import type { Capability } from '@coffer/core-api';
import { SETS } from './plain-rules.fixture.ts';
import type { Plain, PlainRequest } from './plain-rules.fixture.ts';

const PARTS = ['a', 'b', 'ab', 'c', '+', '+', 'a.b'];
const ENDS = ['', '', '*', 'a*', '/', '/*'];
const VALUES = ['x', 'y', 'xy'];

/** Makes random policies that say all that a rule can say, and requests for them. */
export class RandomPolicies {
  readonly #below: (below: number) => number;

  constructor(below: (below: number) => number) {
    this.#below = below;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.#below(from.length)] as T;
  }

  #maybe<T>(one: number, value: () => T): readonly T[] {
    return this.#below(one) === 0 ? [value()] : [];
  }

  path(parts: readonly string[], ends: readonly string[]): string {
    return Array.from({ length: 1 + this.#below(3) }, () => this.pick(parts)).join('/') + this.pick(ends);
  }

  #parameters(): Readonly<Record<string, readonly string[]>> {
    const names = ['x', 'y', '*'].filter(() => this.#below(2) === 0);
    return Object.fromEntries(names.map((name) => [name, this.#below(2) === 0 ? [] : [this.pick(['x', 'y', 'x*'])]]));
  }

  rule(): Plain {
    const capabilities: readonly Capability[] = this.pick(SETS);
    const [min] = this.#maybe(8, () => this.#below(3) * 10);
    const [max] = this.#maybe(8, () => 20 + this.#below(3) * 10);
    return {
      path: this.path(PARTS, ENDS),
      capabilities,
      ...Object.assign({}, ...this.#maybe(4, () => ({ allowed: this.#parameters() }))),
      ...Object.assign({}, ...this.#maybe(6, () => ({ denied: this.#parameters() }))),
      ...Object.assign({}, ...this.#maybe(8, () => ({ required: [this.pick(['x', 'y'])] }))),
      ...(min === undefined ? {} : { minWrap: min }),
      ...(max === undefined ? {} : { maxWrap: max }),
      ...Object.assign({}, ...this.#maybe(8, () => ({ ended: true }))),
      ...Object.assign({}, ...(capabilities.includes('deny') ? [] : this.#maybe(6, () => ({ elsewhere: true })))),
    };
  }

  /** A rule for the path as text, which may also have the conditions that `Plain` lacks. */
  conditionalRule(path: string): string {
    const capabilities = (['read', 'create', 'update', 'patch', 'delete', 'list'] as const).filter(
      () => this.#below(3) === 0,
    );
    const rule = { ...this.rule(), path, capabilities };
    const controlled =
      capabilities.length > 0 ? this.pick(['', `controlled_capabilities = ["${this.pick(capabilities)}"]`]) : '';
    const conditions = [
      ...this.#maybe(
        2,
        () => `control_group { factor "f" { ${controlled} identity { group_names = ["${this.pick(VALUES)}"] } } }`,
      ),
      ...this.#maybe(4, () => `mfa_methods = ["${this.pick(VALUES)}"]`),
      ...(rule.elsewhere ? [] : this.#maybe(4, () => 'allowed_client_cidrs = ["10.0.0.0/8"]')),
      ...(rule.ended ? [] : this.#maybe(4, () => 'expiration = "2100-01-01T00:00:00Z"')),
    ];
    return capabilities.length > 0
      ? `${written(rule).slice(0, -1)} ${conditions.join(' ')} }`
      : written({ path, capabilities });
  }

  request(): PlainRequest {
    const sent = ['x', 'y', 'z'].filter(() => this.#below(3) === 0);
    return {
      parameters: Object.fromEntries(sent.map((name) => [name, this.pick(VALUES)])),
      wrap: this.pick([undefined, undefined, 10, 25, 60]),
    };
  }
}

const texts = (values: readonly string[]): string => `[${values.map((value) => `"${value}"`).join(', ')}]`;

const map = (values: Readonly<Record<string, readonly string[]>>): string =>
  `{ ${Object.entries(values)
    .map(([name, own]) => `"${name}" = ${texts(own)}`)
    .join(', ')} }`;

/** The rule as a policy has it, on a line of its own. */
export function written({ path, capabilities, ...more }: Plain): string {
  return [
    `path "${path}" { capabilities = ${texts(capabilities)}`,
    ...(more.allowed ? [`allowed_parameters = ${map(more.allowed)}`] : []),
    ...(more.denied ? [`denied_parameters = ${map(more.denied)}`] : []),
    ...(more.required ? [`required_parameters = ${texts(more.required)}`] : []),
    ...(more.minWrap === undefined ? [] : [`min_wrapping_ttl = ${String(more.minWrap)}`]),
    ...(more.maxWrap === undefined ? [] : [`max_wrapping_ttl = ${String(more.maxWrap)}`]),
    ...(more.ended ? ['expiration = "2001-01-01T00:00:00Z"'] : []),
    ...(more.elsewhere ? ['allowed_client_cidrs = ["192.0.2.0/24"]'] : []),
    '}',
  ].join(' ');
}
