import { RequestError, parsePattern } from '@coffer/sdk';
import type { FieldKind, PathDeclaration } from '@coffer/sdk';
import type { OpenEngine } from './open-engine.ts';
import { pathFor } from './path-for.ts';

type Pair = readonly [unknown, unknown];

const LISTS: readonly Pair[] = [
  [['ask'], ['other']],
  [['10.0.0.0/8'], ['10.1.0.0/16']],
];
const MAPS: readonly Pair[] = [[{ a: 'b' }, { a: 'c' }]];
const NUMBERS: readonly Pair[] = [[60, 120]];

/** Two values each that a field may take: texts may be names, types of tokens, or hashes by bcrypt. */
const PAIRS: Readonly<Partial<Record<FieldKind, readonly Pair[]>>> = {
  string: [
    ['ask', 'other'],
    ['service', 'batch'],
    [`$2b$10$${'a'.repeat(53)}`, `$2b$10$${'b'.repeat(53)}`],
  ],
  int: NUMBERS,
  duration: NUMBERS,
  bool: [[true, false]],
  'comma-strings': LISTS,
  strings: LISTS,
  map: MAPS,
  'key-values': MAPS,
};

/**
 * Looks for two fields of a path that set the same member of what is stored, and that are not declared to be one thing:
 * who is denied the one would use the other.
 *
 * @returns what to declare, a line for each pair; empty where all is well
 */
export async function undeclaredTwins(engine: OpenEngine): Promise<readonly string[]> {
  const found: string[] = [];
  for (const path of engine.type.paths) {
    if (path.unauthenticated || !path.operations.update) continue;
    const members = await membersByField(engine, path);
    for (const [field, own] of members)
      for (const [other, theirs] of members) {
        if (other === field) break;
        const shared = [...own].filter((member) => theirs.has(member));
        if (shared.length > 0 && thingOf(path, field) !== thingOf(path, other))
          found.push(`update ${path.pattern}: ${field} and ${other} both set ${shared.join()}: declare a newerName`);
      }
  }
  return found;
}

const thingOf = ({ fields }: PathDeclaration<unknown>, name: string): string => fields[name]?.newerName ?? name;

/** Which members of what is stored differ by the value of each field. */
async function membersByField(
  engine: OpenEngine,
  path: PathDeclaration<unknown>,
): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const target = pathFor(path, 'plain');
  const captured = new Set(parsePattern(path.pattern).flatMap((part) => (part.kind === 'literal' ? [] : [part.name])));
  const after = async (data: Readonly<Record<string, unknown>>): Promise<Members | undefined> => {
    try {
      await engine.update(target, data);
      return await storedMembers(engine);
    } catch (error) {
      if (error instanceof RequestError) return undefined;
      throw error;
    }
  };
  const cases = Object.entries(path.fields).flatMap(([name, { kind }]) =>
    captured.has(name) ? [] : (PAIRS[kind] ?? []).map((pair) => [name, pair] as const),
  );
  // Nothing to compare; and a path such as rotate-root would call the made-up hosts that were just configured.
  if (cases.length === 0) return new Map();
  // What can be made by one field alone is there from now on.
  for (const [name, [value]] of cases) await after({ [name]: value });
  const always = differing(await after({}), await after({}));
  const members = new Map<string, Set<string>>();
  for (const [name, [one, other]] of cases) {
    const own = differing(await after({ [name]: one }), await after({ [name]: other }));
    members.set(name, new Set([...(members.get(name) ?? []), ...[...own].filter((member) => !always.has(member))]));
  }
  return members;
}

type Members = ReadonlyMap<string, string>;

function differing(one: Members | undefined, other: Members | undefined): ReadonlySet<string> {
  if (!one || !other) return new Set();
  return new Set([...one].flatMap(([name, value]) => (other.has(name) && other.get(name) !== value ? [name] : [])));
}

/** Each member of each record, by key and name. */
async function storedMembers(engine: OpenEngine): Promise<Members> {
  const members = new Map<string, string>();
  const add = (name: string, value: unknown): void => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) members.set(name, JSON.stringify(value));
    else for (const [key, inner] of Object.entries(value)) add(`${name}.${key}`, inner);
  };
  // The copy of a replaced configuration is no setting.
  for (const [key, text] of await engine.stored()) if (!key.startsWith('former-config/')) add(key, JSON.parse(text));
  return members;
}
