import { Needle, loopShare } from '@coffer/kernel';
import type { CoreRequestContext, Principal } from '@coffer/core-api';
import { isVisible } from '@coffer/core-authorizer';
import { RequestError } from '@coffer/sdk';
import type { WholeSecret } from '@coffer/sdk';
import type { KnownMetadata } from './known-metadata.ts';
import type { SecretsService } from './secrets-service.ts';
import { Sight } from './sight.ts';
import type { Reach } from './sight.ts';

/** Keys that are read at a time. */
const PAGE = 1000;
/** The same behind a folder in which nothing can be seen: the next one may be such, too. */
const FIRST_PAGE = 16;

/** What is looked for. */
export interface Wanted {
  /** Part of the path below the folder, in any case; '' for all. */
  readonly text: string;
  /** Texts of the custom metadata, by key; '' as a value stands for any. */
  readonly customMetadata: Readonly<Record<string, string>>;
  /** Only below this folder, which ends with `/`; '' for everywhere. */
  readonly folder: string;
  /** Only paths behind this one. */
  readonly after: string;
  readonly limit: number;
  /** Paths to leave out. */
  readonly except?: ReadonlySet<string>;
}

export interface FoundSecret {
  /** With its mount: `secret/app/db`. */
  readonly path: string;
  readonly customMetadata: Readonly<Record<string, string>> | null;
}

/**
 * Goes through the secrets of a namespace, by mount and name, and gives those that are wanted and that the caller may
 * know of. Nothing is read of what its rules do not reach.
 */
export async function search(
  service: SecretsService,
  context: CoreRequestContext,
  wanted: Wanted,
): Promise<readonly FoundSecret[]> {
  const { namespace } = context.request;
  const found: FoundSecret[] = [];
  const mounts = service.router.all(namespace).toSorted((one, other) => (one.prefix < other.prefix ? -1 : 1));
  const principalNow = (): Promise<Principal> => service.principalOf(context);
  for (const mount of mounts) {
    const tree = mount.type.secrets;
    if (!tree || mount.entry.tainted) continue;
    const { prefix } = mount;
    const { folder, after } = wanted;
    const isBehind = prefix < after && !after.startsWith(prefix);
    if (isBehind || !(prefix.startsWith(folder) || folder.startsWith(prefix))) continue;
    if (!isVisible(await principalNow(), namespace, prefix)) continue;
    if (mount.unavailable !== undefined) {
      context.warn(`${prefix} was not searched: the mount is unavailable`);
      continue;
    }
    try {
      await service.quotas().countAccess(context.request, prefix + tree.listPath(folder.slice(prefix.length)));
    } catch (error) {
      // One mount's rate limit does not fail a search of all mounts.
      if (folder.startsWith(prefix) || !(error instanceof RequestError) || error.code !== 'quota-exceeded') throw error;
      context.warn(`${prefix} was not searched: ${error.message}`);
      continue;
    }
    const begin = after.startsWith(prefix) ? after.slice(prefix.length) : '';
    const shared = { wanted, found, known: service.metadata, principalNow };
    await searchMount({ namespace, mount, tree }, folder.slice(prefix.length), begin, shared);
    if (found.length >= wanted.limit) break;
  }
  return found;
}

/** What the mounts of one search share. */
interface Searching {
  readonly wanted: Wanted;
  readonly found: FoundSecret[];
  readonly known: KnownMetadata;
  /** Asked for each page of keys. */
  readonly principalNow: () => Promise<Principal>;
}

async function searchMount(
  reach: Omit<Reach, 'principal'>,
  folder: string,
  after: string,
  { wanted, found, known, principalNow }: Searching,
): Promise<void> {
  const { mount, tree } = reach;
  const texts = Object.entries(wanted.customMetadata);
  if (texts.length > 0 && !tree.customMetadata) return;
  const textsOf = texts.length > 0 ? await known.of(mount, tree) : undefined;
  const { view } = mount.context;
  const to = `${tree.prefix + folder}\u{10ffff}`;
  const text = new Needle(wanted.text.toLowerCase());
  const isWanted = (name: string): boolean =>
    text.text === '' || text.isIn((mount.prefix + name).slice(wanted.folder.length).toLowerCase());
  let from = after === '' ? tree.prefix + folder : `${tree.prefix + after}\u0000`;
  for (let limit = FIRST_PAGE; ;) {
    const keys = await view.keys({ from, to, limit });
    const sight = new Sight({ ...reach, principal: await principalNow() });
    let hidden: string | undefined;
    for (const key of keys) {
      const turn = loopShare();
      if (turn) await turn;
      const name = key.slice(tree.prefix.length);
      if (hidden !== undefined && name.startsWith(hidden)) continue;
      hidden = sight.hides(name);
      if (hidden !== undefined || !isWanted(name) || wanted.except?.has(mount.prefix + name)) continue;
      if (textsOf && !hasAll(textsOf(name), texts)) continue;
      if (!sight.sees(name)) continue;
      const custom = sight.reads(name) ? await tree.customMetadata?.(view, name) : undefined;
      if (!hasAll(custom, texts)) continue;
      found.push({ path: mount.prefix + name, customMetadata: custom ?? null });
      if (found.length >= wanted.limit) return;
    }
    const last = keys.at(-1);
    if (last === undefined || keys.length < limit) return;
    limit = hidden === undefined ? PAGE : FIRST_PAGE;
    from = hidden === undefined ? `${last}\u0000` : `${tree.prefix + hidden}\u{10ffff}`;
  }
}

/** Whether texts that are attached to a secret are the wanted ones. */
function hasAll(
  custom: WholeSecret['customMetadata'] | undefined,
  wanted: readonly (readonly [string, string])[],
): boolean {
  if (!custom) return wanted.length === 0;
  return wanted.every(([key, value]) => Object.hasOwn(custom, key) && (value === '' || custom[key] === value));
}
