import { keyPages } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { MountEntry, PartContext, TokenEntry, TokenLineage } from '@coffer/core-api';
import { tokenRecords } from '@coffer/core-tokens';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

const { parseToken, tokensOf } = tokenRecords;

const TOKENS_PER_PAGE = 200;
/** The members of `TokenEntry.internal` in which auth methods name the credential of a login, by its type. */
const LOGIN_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['user', ['username']],
  ['role', ['role', 'role_name', 'name']],
  ['secret-id', ['secret_id_accessor']],
]);

type Found = Pick<TokenEntry, 'saltedId' | 'accessor' | 'path' | 'createdMs'> & { readonly isValid: boolean };

/** A credential that the former primary withdrew. */
export interface WithdrawnCredential {
  readonly type: string;
  readonly name: string;
  readonly saltedTokenId?: string;
}

/** What a token was obtained with. */
function* sourcesOf({ creator, parent, role, internal, namespace }: TokenEntry): Generator<string> {
  if (creator) yield creator;
  if (parent) yield parent;
  if (role) yield `${namespace.id}/role/${role.toLowerCase()}`;
  for (const [type, members] of LOGIN_MEMBERS)
    for (const name of new Set(members.map((member) => internal?.[member])))
      if (typeof name === 'string') yield `${namespace.id}/${type}/${name.toLowerCase()}`;
}

/**
 * Finds the service tokens that outlive the credential that they were obtained with: logins, orphans and their
 * descendants. Reads all tokens once, when first needed.
 */
export class DerivedTokens {
  readonly #store: Pick<PartContext['barrier'], 'keys' | 'getParsed'>;
  readonly #namespaces: readonly NamespaceRef[];
  readonly #lineage: Pick<TokenLineage, 'formerCreators'>;
  #bySource: Promise<ReadonlyMap<string, readonly Found[]>> | undefined;

  constructor(
    store: Pick<PartContext['barrier'], 'keys' | 'getParsed'>,
    namespaces: readonly NamespaceRef[],
    lineage: Pick<TokenLineage, 'formerCreators'>,
  ) {
    this.#store = store;
    this.#namespaces = namespaces;
    this.#lineage = lineage;
  }

  /** @param mount that holds the credential @returns the accessors of those that were created from `sinceMs` on */
  async of(
    { type, name, saltedTokenId }: WithdrawnCredential,
    mount: MountEntry | undefined,
    sinceMs: number,
  ): Promise<readonly string[]> {
    const isLogin = mount?.table === 'auth' && LOGIN_MEMBERS.has(type);
    const source = isLogin ? `${mount.namespace.id}/${type}/${name.toLowerCase()}` : saltedTokenId;
    if (source === undefined) return [];
    const bySource = await (this.#bySource ??= this.#read());
    const obtainedWith = (id: string): readonly Found[] =>
      (bySource.get(id) ?? []).filter(({ createdMs }) => createdMs >= sinceMs);
    const found = new Set(obtainedWith(source).filter(({ path }) => !isLogin || path.startsWith(prefixOf(mount))));
    for (const { saltedId } of found) for (const token of obtainedWith(saltedId)) found.add(token);
    return [...found].filter(({ isValid }) => isValid).map(({ accessor }) => accessor);
  }

  async #read(): Promise<ReadonlyMap<string, readonly Found[]>> {
    const bySource = new Map<string, Found[]>();
    const add = (source: string, found: Found): void => {
      const tokens = bySource.get(source) ?? [];
      tokens.push(found);
      bySource.set(source, tokens);
    };
    for await (const token of this.#tokens()) {
      const { saltedId, accessor, path, createdMs } = token;
      const found = { saltedId, accessor, path, createdMs, isValid: !token.revoking };
      for (const source of sourcesOf(token)) add(source, found);
    }
    // Read last, since a concurrent revocation moves a token here.
    for await (const { creator, saltedId, accessor, createdMs } of this.#lineage.formerCreators())
      add(creator, { saltedId, accessor, path: '', createdMs, isValid: false });
    return bySource;
  }

  async *#tokens(): AsyncGenerator<TokenEntry> {
    for (const { id } of this.#namespaces)
      for await (const keys of keyPages(this.#store, tokensOf(id), TOKENS_PER_PAGE)) {
        for (const key of keys) {
          const token = await this.#store.getParsed(key, parseToken);
          if (token) yield token;
        }
        await loopShare();
      }
  }
}
