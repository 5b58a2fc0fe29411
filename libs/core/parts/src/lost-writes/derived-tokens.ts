import { keyPages, prefixOf } from '@coffer/core-api';
import type { MountEntry, TokenEntry } from '@coffer/core-api';
import { tokenRecords } from '@coffer/core-tokens';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';

const { parseToken, tokensOf } = tokenRecords;

const TOKENS_PER_PAGE = 200;
/** The members of `TokenEntry.internal` in which auth methods name the credential of a login, by its type. */
const LOGIN_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['user', ['username']],
  ['role', ['role', 'role_name', 'name']],
  ['secret-id', ['secret_id_accessor']],
]);

type Found = Pick<TokenEntry, 'accessor' | 'path' | 'createdMs'>;

/** A credential that the former primary withdrew. */
export interface WithdrawnCredential {
  readonly type: string;
  readonly name: string;
  readonly saltedTokenId?: string;
}

/** What a token was obtained with. */
function* sourcesOf({ creator, internal, namespace }: TokenEntry): Generator<string> {
  if (creator) yield creator;
  for (const [type, members] of LOGIN_MEMBERS)
    for (const name of new Set(members.map((member) => internal?.[member])))
      if (typeof name === 'string') yield `${namespace.id}/${type}/${name.toLowerCase()}`;
}

/**
 * Finds the service tokens that outlive the credential that they were obtained with: logins and orphans. Reads all
 * tokens once, when first needed.
 */
export class DerivedTokens {
  readonly #store: Pick<ParsingBackend, 'keys' | 'getParsed'>;
  readonly #namespaces: readonly NamespaceRef[];
  #bySource: Promise<ReadonlyMap<string, readonly Found[]>> | undefined;

  constructor(store: Pick<ParsingBackend, 'keys' | 'getParsed'>, namespaces: readonly NamespaceRef[]) {
    this.#store = store;
    this.#namespaces = namespaces;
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
    const tokens = (await (this.#bySource ??= this.#read())).get(source) ?? [];
    return tokens
      .filter(({ createdMs, path }) => createdMs >= sinceMs && (!isLogin || path.startsWith(prefixOf(mount))))
      .map(({ accessor }) => accessor);
  }

  async #read(): Promise<ReadonlyMap<string, readonly Found[]>> {
    const bySource = new Map<string, Found[]>();
    for await (const token of this.#tokens()) {
      const found = { accessor: token.accessor, path: token.path, createdMs: token.createdMs };
      for (const source of sourcesOf(token)) {
        const tokens = bySource.get(source) ?? [];
        tokens.push(found);
        bySource.set(source, tokens);
      }
    }
    return bySource;
  }

  async *#tokens(): AsyncGenerator<TokenEntry> {
    for (const { id } of this.#namespaces)
      for await (const keys of keyPages(this.#store, tokensOf(id), TOKENS_PER_PAGE)) {
        for (const key of keys) {
          const token = await this.#store.getParsed(key, parseToken);
          if (token && !token.revoking) yield token;
        }
        await loopShare();
      }
  }
}
