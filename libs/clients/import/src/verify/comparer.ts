import { inParallel } from '@coffer/kernel';
import { uuidOf } from '../uuid-of.ts';
import { LISTED_MAX } from './comparison.ts';
import type { ComparedPart, Comparison, Difference } from './comparison.ts';
import { differingFields } from './differing-fields.ts';
import { isData } from './objects.ts';
import type { Data, Kind } from './objects.ts';
import { Unreadable } from './reader.ts';
import type { Reader } from './reader.ts';

/** Objects that are read at a time, from each server. */
const READ_AT_ONCE = 8;

interface ComparerOptions {
  readonly ignore?: readonly string[];
  readonly progress?: (part: string, count: number) => void;
}

type Pair<T> = readonly [source: T, target: T];

/** Reads objects from both servers, and records how they differ. Its methods throw ConnectionError. */
export class Comparer {
  readonly #readers: Pair<Reader>;
  readonly #options: ComparerOptions;
  readonly #parts = new Map<string, ComparedPart>();
  readonly #differences: Difference[] = [];
  readonly #failures: Comparison['failures'][number][] = [];
  readonly #unreadable: Comparison['unreadable'][number][] = [];
  readonly #optional = new Set<string>();
  #count = 0;

  constructor(source: Reader, target: Reader, options: ComparerOptions) {
    this.#readers = [source, target];
    this.#options = options;
  }

  /** @param base the path that those of the kinds are below */
  async compare(part: string, base: string, kinds: readonly Kind[]): Promise<void> {
    for (const kind of kinds)
      await (kind.list === undefined ? this.#object(part, base, kind, '') : this.#folder(part, base, kind, ''));
  }

  /**
   * Compares the entries of a response such as that of `sys/mounts`.
   *
   * @param rulesOf returns undefined to leave an entry out
   * @returns the entries of the source, and Coffer's
   */
  async table(
    part: string,
    path: string,
    rulesOf: (entry: Data) => Partial<Kind> | undefined,
  ): Promise<(readonly [string, Data, Data | undefined])[]> {
    const [source = {}, target = {}] = (await this.both(part, path, (reader) => reader.read(path))) ?? [];
    return [...new Set([...Object.keys(source), ...Object.keys(target)])].sort().flatMap((name) => {
      const [theirs, ours] = [source[name], target[name]].map((entry) => (isData(entry) ? entry : undefined));
      const rules = rulesOf(theirs ?? ours ?? {});
      if (!rules) return [];
      if (!this.#isIgnored(part, `${path}/${name}`)) this.#record(part, `${path}/${name}`, [theirs, ours], rules);
      return theirs ? [[name, theirs, ours] as const] : [];
    });
  }

  /** Compares two lists. @returns the names that both have */
  async names(part: string, path: string): Promise<readonly string[]> {
    const lists = await this.both(part, path, async (reader) => new Set(await reader.list(path)));
    if (!lists) return [];
    const [source, target] = lists;
    return [...new Set([...source, ...target])].filter((name) => {
      if (this.#isIgnored(part, `${path}/${name}`)) return false;
      this.#record(part, `${path}/${name}`, [source.has(name) ? {} : undefined, target.has(name) ? {} : undefined], {});
      return source.has(name) && target.has(name);
    });
  }

  /** @returns undefined, with a recorded failure, if a server does not return it */
  async both<T>(part: string, object: string, read: (reader: Reader) => Promise<T>): Promise<Pair<T> | undefined> {
    try {
      return await Promise.all([read(this.#readers[0]), read(this.#readers[1])]);
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
      this.fail(part, object, error.message);
      return undefined;
    }
  }

  /** Only one server needs to have this object. */
  allowMissing(object: string): void {
    this.#optional.add(object);
  }

  fail(part: string, object: string, reason: string): void {
    if (this.#isIgnored(part, object)) return;
    this.#part(part).failed++;
    if (this.#failures.length < LISTED_MAX) this.#failures.push({ object, reason });
  }

  unreadable(part: string, what: string): void {
    this.#unreadable.push({ part, what });
  }

  result(): Omit<Comparison, 'step_up_mfa'> {
    const byObject = (a: { readonly object: string }, b: typeof a): number => (a.object < b.object ? -1 : 1);
    return {
      parts: [...this.#parts.values()],
      differences: this.#differences.toSorted(byObject),
      failures: this.#failures.toSorted(byObject),
      unreadable: this.#unreadable,
    };
  }

  async #folder(part: string, base: string, kind: Kind, folder: string): Promise<void> {
    const path = base + (kind.list ? `${kind.list}/` : '') + folder;
    if (kind.nameOnly) return void (await this.names(part, path.slice(0, -1)));
    const keyOf = (name: string): string => folder + (kind.hasSuffix ? uuidOf(name) : name);
    const lists = await this.both(
      part,
      path,
      async (reader) => new Map((await reader.list(path)).map((name) => [keyOf(name), folder + name])),
    );
    if (!lists) return;
    const listed = new Set([...lists[0].keys(), ...lists[1].keys()]);
    if (listed.delete(folder)) this.fail(part, path, 'the name ends in a slash, so it cannot be read');
    const names = [...listed].filter((name) => !kind.except?.test(name));
    const isFolder = (name: string): boolean => kind.tree === true && name.endsWith('/');
    await inParallel(
      names.filter((name) => !isFolder(name)),
      (name) => this.#object(part, base, kind, name, [lists[0].get(name), lists[1].get(name)]),
      READ_AT_ONCE,
    );
    for (const name of names.filter(isFolder)) await this.#folder(part, base, kind, name);
  }

  async #object(
    part: string,
    base: string,
    kind: Kind,
    name: string,
    listedAs: Pair<string | undefined> = [name, name],
  ): Promise<void> {
    const { lookup, version, ownAddressIn } = kind;
    const path = base + kind.path + (listedAs[0] ?? listedAs[1] ?? name);
    const object = version === undefined ? path : `${path}?version=${version}`;
    if (this.#isIgnored(part, object)) return;
    const pair = await this.both(part, object, async (reader) => {
      const own = listedAs[this.#readers.indexOf(reader)];
      if (own === undefined) return undefined;
      const data = await (lookup
        ? reader.lookUp(base + lookup.path, lookup.body(name))
        : reader.read(base + kind.path + own, version));
      if (!data || ownAddressIn === undefined) return data;
      return { ...data, [ownAddressIn]: String(data[ownAddressIn]).replace(`${await reader.ownAddress()}/`, '/') };
    });
    if (!pair) return;
    const [source, target] = pair;
    // It expired or was deleted after it was listed, or its name is not its path.
    if (!source && !target && kind.list !== undefined && !lookup)
      return this.fail(part, object, 'it is listed, but neither server returns it');
    this.#record(part, object, pair, kind);
    if (source && target && kind.children) await this.compare(part, base, kind.children(name, source));
  }

  #record(part: string, object: string, [source, target]: Pair<Data | undefined>, rules: Partial<Kind>): void {
    if (!(source && target) && (source === target || this.#optional.has(object))) return;
    if (source && !target && rules.isLeftover?.(source)) return void this.#part(part).ignored++;
    const fields = source && target ? differingFields(rules.expected?.(source, target) ?? source, target, rules) : [];
    const kind = !target ? 'missing' : !source ? 'extra' : fields.length > 0 ? 'changed' : undefined;
    this.#part(part)[kind ? 'different' : 'equal']++;
    if (kind && this.#differences.length < LISTED_MAX) this.#differences.push({ object, kind, fields });
    this.#count++;
    this.#options.progress?.(part, this.#count);
  }

  #isIgnored(part: string, object: string): boolean {
    const isIgnored = this.#options.ignore?.some((prefix) => object.startsWith(prefix)) ?? false;
    if (isIgnored) this.#part(part).ignored++;
    return isIgnored;
  }

  #part(name: string): ComparedPart {
    const part = this.#parts.get(name) ?? { name, equal: 0, different: 0, failed: 0, ignored: 0 };
    this.#parts.set(name, part);
    return part;
  }
}
