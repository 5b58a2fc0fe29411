import { hash } from 'node:crypto';
import { exposureMarks as marks } from '@coffer/core-records';
import type { Router } from '@coffer/core-api';
import type { ExposureMark } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import type { KeyedHash } from '@coffer/kernel';
import type { NamespaceRef, ReadableView, SecretTree, SecretVersion, StorageView } from '@coffer/sdk';
import { partDigests, valueDigests } from './leaked-values.ts';

/** `pending`: exposed, and not marked yet. `replaced`: none of the leaked values is left. */
export type Exposure = 'pending' | 'exposed' | 'replaced' | 'dismissed' | 'not-found';

export interface SecretRef {
  readonly tree: SecretTree;
  readonly name: string;
}

/** When leaked tokens had a secret. Times in milliseconds since 1970. */
export interface Leak {
  readonly readMs: number;
  /** Of the last read or write, with the version that it returned: what they wrote themselves replaces nothing. */
  readonly lastMs: number;
  readonly version: number | undefined;
}

interface Assessment {
  readonly exposure: Exposure;
  /** What a response stores; absent if the stored mark accounts for the leak. */
  readonly mark?: Omit<ExposureMark, 'markedMs'>;
}

const PAGE = 256;
const VALUES_MAX = 10_000;
/** Stands for more than `VALUES_MAX` values: only a dismissal ends such a mark. */
const ANY_VALUE = '*';
const ACCESSES_MAX = 100;

const digestOf = ({ data }: SecretVersion): string => hash('sha256', JSON.stringify(data ?? null), 'base64');
const dataOf = (versions: readonly SecretVersion[]): readonly unknown[] => versions.map(({ data }) => data);
const accessesOf = (mark: ExposureMark | undefined): readonly number[] => mark?.accesses ?? (mark ? [mark.readMs] : []);

const versionsOf = async ({ tree, name }: SecretRef, view: ReadableView): Promise<readonly SecretVersion[]> =>
  (await tree.take(view, name))?.versions ?? [];

const isFor = (mark: ExposureMark, each: SecretVersion): boolean =>
  mark.version === each.version &&
  (mark.digest === undefined ? mark.createdMs === each.createdMs : mark.digest === digestOf(each));

/** Tracks leaked values in KV secrets, under whatever key they are. */
export class ExposureMarks {
  readonly #key: KeyedHash;
  readonly #nowMs: () => number;

  constructor(key: KeyedHash, nowMs: () => number) {
    this.#key = key;
    this.#nowMs = nowMs;
  }

  /** The mark of a secret, while that holds a leaked value. */
  async active(secret: SecretRef, view: ReadableView): Promise<ExposureMark | undefined> {
    const mark = await marks.get(view, secret.name);
    if (!mark) return undefined;
    const versions = await versionsOf(secret, view);
    return (await this.#present(await this.#valuesOf(mark, versions), versions)).size > 0 ? mark : undefined;
  }

  async assess(secret: SecretRef, view: ReadableView, { readMs, lastMs, version }: Leak): Promise<Assessment> {
    const versions = await versionsOf(secret, view);
    const current = versions.at(-1);
    if (!current) return { exposure: 'not-found' };
    const former = await marks.get(view, secret.name);
    const known = former ? await this.#valuesOf(former, versions) : [];
    const isMarked = (await this.#present(known, versions)).size > 0;
    if (former?.accesses?.includes(lastMs))
      return { exposure: isMarked ? 'exposed' : former.dismissed?.includes(lastMs) ? 'dismissed' : 'replaced' };
    // The number decides where the clock of the node that logged the read was behind.
    const leaked = versions.filter((each) => each.createdMs <= lastMs || each.version === version);
    // A destroyed version cannot be compared: any later value may have been in it.
    const found = await valueDigests(this.#key, dataOf(leaked.at(-1)?.data ? leaked : versions));
    if (found.size === 0) return { exposure: 'not-found' };
    const all = new Set([...found, ...known]);
    const values = all.size > VALUES_MAX ? [ANY_VALUE] : [...all];
    const isExposed = (await this.#present(values, versions)).size > 0;
    const mark = {
      readMs: Math.max(readMs, former?.readMs ?? 0),
      version: isExposed ? current.version : 0,
      createdMs: current.createdMs,
      ...(current.createdMs === 0 && { digest: digestOf(current) }),
      values,
      accesses: [...accessesOf(former), lastMs].slice(-ACCESSES_MAX),
      dismissed: former?.dismissed ?? [],
    };
    if (isExposed) return { exposure: isMarked ? 'exposed' : 'pending', mark };
    return { exposure: current.data ? 'replaced' : 'not-found', mark };
  }

  /** Also records values that have been replaced, in case of a rollback. */
  async mark(secret: SecretRef, view: StorageView, leak: Leak): Promise<Exposure> {
    const { exposure, mark } = await this.assess(secret, view, leak);
    if (mark) marks.put(view, secret.name, { ...mark, markedMs: this.#nowMs() });
    return exposure === 'pending' ? 'exposed' : exposure;
  }

  /** Accepts the leaked values that the secret holds now. The others still count. @returns false if there are none */
  async dismiss(secret: SecretRef, view: StorageView): Promise<boolean> {
    const mark = await marks.get(view, secret.name);
    if (!mark) return false;
    const versions = await versionsOf(secret, view);
    const known = await this.#valuesOf(mark, versions);
    const present = await this.#present(known, versions);
    if (present.size === 0) return false;
    const [accesses, values] = [accessesOf(mark), known.filter((value) => !present.has(value))];
    marks.put(view, secret.name, { ...mark, version: 0, values, accesses, dismissed: accesses });
    return true;
  }

  /** The exposed secrets of a namespace by mount and name, each with its whole path. @param after such a path, or '' */
  async *list(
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
          const mark = await this.active({ tree: type.secrets, name }, context.view);
          if (mark) yield [prefix + name, mark];
        }
        last = keys.at(-1);
      }
    }
  }

  /** `values` is optional in stored records: such a mark names only a version. */
  async #valuesOf(mark: ExposureMark, versions: readonly SecretVersion[]): Promise<readonly string[]> {
    return mark.values ?? [...(await valueDigests(this.#key, dataOf(versions.filter((each) => isFor(mark, each)))))];
  }

  /** Looks at the newest readable version, and at later ones, which can be undeleted. */
  async #present(values: readonly string[], versions: readonly SecretVersion[]): Promise<ReadonlySet<string>> {
    if (values.length === 0) return new Set();
    const nowMs = this.#nowMs();
    const newest = versions.findLastIndex(({ data, deletedMs }) => data && (deletedMs === 0 || deletedMs > nowMs));
    const held = await partDigests(this.#key, dataOf(versions.slice(Math.max(0, newest))));
    return new Set(values.filter((value) => held.has(value) || (value === ANY_VALUE && held.size > 0)));
  }
}
