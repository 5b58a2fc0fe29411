import { hash } from 'node:crypto';
import { keyPages } from '@coffer/core-api';
import type { LiveMount, Router } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { collection } from '@coffer/sdk';
import type { NamespaceRef, ReadableView, SecretTree, SecretVersion, StorageView } from '@coffer/sdk';
import type { PathAccess } from './investigation.ts';

/**
 * Says that one version of a secret is exposed. Writes do not look at marks: a mark counts while its version is
 * the current one. Times in milliseconds since 1970.
 */
export interface ExposureMark {
  readonly readMs: number;
  readonly markedMs: number;
  readonly version: number;
  /** Tells a secret from one that was deleted and created again; 0 where the engine keeps no versions. */
  readonly createdMs: number;
  /** There, the SHA-256 of the data stands for the version. Never shown. */
  readonly digest?: string;
}

/** `pending`: exposed, and not marked yet. `replaced`: somebody else has changed all its values since. */
export type Exposure = 'pending' | 'exposed' | 'replaced' | 'not-found';

/** In the mount's own storage, so that they move and go with it. */
const marks = collection<ExposureMark>('exposed/');
const PAGE = 256;

const digestOf = ({ data }: SecretVersion): string => hash('sha256', JSON.stringify(data ?? null), 'base64');

const currentOf = async (tree: SecretTree, view: ReadableView, name: string): Promise<SecretVersion | undefined> =>
  (await tree.take(view, name))?.versions.at(-1);

const isFor = (mark: ExposureMark, current: SecretVersion | undefined): boolean =>
  mark.version === current?.version &&
  (mark.digest === undefined ? mark.createdMs === current.createdMs : mark.digest === digestOf(current));

/** The mark of a secret, unless a new version has been written since. */
export async function markOf(tree: SecretTree, view: ReadableView, name: string): Promise<ExposureMark | undefined> {
  const mark = await marks.get(view, name);
  return mark && isFor(mark, await currentOf(tree, view, name)) ? mark : undefined;
}

/** Whether a key has the same text or number in both. Any of them may be the credential. */
function sharesValue(one: unknown, other: unknown): boolean {
  // A list that grows, since clients choose how deep the data is.
  const pairs = [[one, other]];
  for (const [left, right] of pairs) {
    if (isContainer(left) && isContainer(right))
      for (const key of Object.keys(left)) pairs.push([left[key], Object.hasOwn(right, key) ? right[key] : null]);
    else if (left === right && left !== null && left !== '' && typeof left !== 'boolean') return true;
  }
  return false;
}

const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** A version that the leaked tokens wrote themselves replaces nothing. */
export async function exposureOf(
  tree: SecretTree,
  view: ReadableView,
  name: string,
  { lastMs, version }: PathAccess,
): Promise<Exposure> {
  const versions = (await tree.take(view, name))?.versions ?? [];
  const current = versions.at(-1);
  if (!current) return 'not-found';
  const mark = await marks.get(view, name);
  if (mark && isFor(mark, current)) return 'exposed';
  // The number decides where the clock of the node that logged the read was behind.
  const leaked = versions.filter((each) => each.createdMs <= lastMs || each.version === version);
  const latest = leaked.at(-1);
  // A version that was destroyed cannot be compared.
  if (latest === current || !latest?.data) return 'pending';
  return leaked.some(({ data }) => sharesValue(data, current.data)) ? 'pending' : 'replaced';
}

/** Marks the current version, if it is the one that leaked. */
export async function markExposed(
  tree: SecretTree,
  view: StorageView,
  name: string,
  access: PathAccess,
  markedMs: number,
): Promise<Exposure> {
  const exposure = await exposureOf(tree, view, name, access);
  const current = exposure === 'pending' ? await currentOf(tree, view, name) : undefined;
  if (!current) return exposure;
  const { version, createdMs } = current;
  const digest = createdMs === 0 ? { digest: digestOf(current) } : {};
  marks.put(view, name, { readMs: access.readMs, markedMs, version, createdMs, ...digest });
  return 'exposed';
}

/** Deletes the marks of a mount that no longer count. */
export async function pruneMarks(tree: SecretTree, { context }: LiveMount): Promise<void> {
  for await (const keys of keyPages(context.view, marks.prefix, PAGE))
    await context.transact(async (view) => {
      for (const name of keys.map((key) => key.slice(marks.prefix.length)))
        if (!(await markOf(tree, view, name))) marks.delete(view, name);
    });
}

/** The exposed secrets of a namespace by mount and name, each with its whole path. @param after such a path, or '' */
export async function* exposedSecrets(
  router: Router,
  namespace: NamespaceRef,
  after: string,
): AsyncGenerator<readonly [path: string, mark: ExposureMark]> {
  for (const mount of router.all(namespace).toSorted((one, other) => (one.prefix < other.prefix ? -1 : 1))) {
    const { prefix, type, entry, context } = mount;
    const isWithin = after.startsWith(prefix);
    if (!type.secrets || entry.tainted || mount.unavailable !== undefined || (prefix < after && !isWithin)) continue;
    const to = `${marks.prefix}\u{10ffff}`;
    for (let last: string | undefined = marks.prefix + (isWithin ? after.slice(prefix.length) : ''); last;) {
      const keys: readonly string[] = await context.view.keys({ from: `${last}\u0000`, to, limit: PAGE });
      for (const name of keys.map((key) => key.slice(marks.prefix.length))) {
        await loopShare();
        const mark = await markOf(type.secrets, context.view, name);
        if (mark) yield [prefix + name, mark];
      }
      last = keys.at(-1);
    }
  }
}
