import { invalidUrl, percentDecoded } from '../driver/url-credentials.ts';

/** They would read files of the node, use its identity, or choose another route. */
const REJECTED: readonly (readonly [RegExp, string])[] = [
  [/^(tls|ssl).*(file|password)$/, 'send certificates in tls_ca and tls_certificate_key'],
  [/^(authmechanismproperties|gssapi)/, 'use a password or a client certificate'],
  [/^proxy/, 'connections to databases use no proxy'],
];

/** The options of a MongoDB URI, whose names match in any case. All readers throw DatabaseFailure `settings`. */
export class UriOptions {
  readonly #options = new Map<string, { readonly name: string; readonly value: string }>();
  readonly #used = new Set<string>();

  constructor(query: string) {
    for (const pair of query.split(/[&;]/).filter(Boolean)) {
      const [name = '', ...value] = pair.split('=').map(percentDecoded);
      const key = name.toLowerCase();
      if (!/^\w+$/.test(name) || value.length === 0) throw invalidUrl('expected options as NAME=VALUE');
      const [, remedy] = REJECTED.find(([pattern]) => pattern.test(key)) ?? [];
      if (remedy !== undefined) throw invalidUrl(`${name} is not supported: ${remedy}`);
      this.#options.set(key, { name, value: value.join('=') });
    }
  }

  text(name: string): string | undefined {
    this.#used.add(name.toLowerCase());
    return this.#options.get(name.toLowerCase())?.value || undefined;
  }

  flag(name: string): boolean | undefined {
    const value = this.text(name)?.toLowerCase();
    if (value === undefined) return undefined;
    if (value !== 'true' && value !== 'false') throw invalidUrl(`${name}: expected true or false`);
    return value === 'true';
  }

  milliseconds(name: string): number | undefined {
    const value = this.text(name);
    if (value !== undefined && !/^\d{1,9}$/.test(value)) throw invalidUrl(`${name}: expected milliseconds`);
    return Number(value) || undefined;
  }

  /** About the options that were not read. */
  warnings(): readonly string[] {
    return [...this.#options]
      .filter(([key]) => !this.#used.has(key))
      .map(([, { name }]) => `connection_url: ${name} has no effect`);
  }
}
