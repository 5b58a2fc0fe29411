import { ConfigError, Lexer, parseHclOrJson } from '@coffer/hcl';
import type { HclValue, Position } from '@coffer/hcl';
import { conditionsOf, itemsOf, textOf, valuesAt, valuesOf } from './conditions.ts';

/** The columns of a policy's table. */
export const CAPABILITIES: readonly string[] = ['read', 'create', 'update', 'patch', 'delete', 'list', 'sudo', 'deny'];

/** A rule in the text of a policy. */
export interface WrittenRule {
  readonly path: string;
  readonly capabilities: readonly string[];
  /** What else it requires or limits, in words. */
  readonly conditions: readonly string[];
  /** Where its capabilities begin, if one list has them all. */
  readonly list: Position | undefined;
  /** Where it begins, if it is a top-level block. */
  readonly block: Position | undefined;
}

/** The older `policy = "write"` form. */
const OLDER: ReadonlyMap<string, readonly string[]> = new Map([
  ['deny', ['deny']],
  ['read', ['read', 'list']],
  ['write', ['create', 'read', 'update', 'delete', 'list']],
  ['sudo', ['create', 'read', 'update', 'delete', 'list', 'sudo']],
]);

function ruleOf(path: string, body: HclValue, block?: Position): WrittenRule {
  const older = valuesAt(body, 'policy').flatMap((value) => OLDER.get(textOf(value)) ?? []);
  const listed = itemsOf(body).find(({ key }) => key === 'capabilities')?.value;
  return {
    path: path.replace(/^\//, ''),
    capabilities: [...new Set([...older, ...valuesAt(body, 'capabilities').map(textOf)])],
    conditions: conditionsOf(body),
    list: listed?.kind === 'list' && older.length === 0 ? listed.at : undefined,
    block,
  };
}

/** The rules of a policy in HCL or JSON, by the server's parser; undefined if it has a syntax error. */
export function rulesOf(text: string): readonly WrittenRule[] | undefined {
  try {
    return parseHclOrJson(text).items.flatMap(({ key, labels: [path], value, at }) => {
      if (key !== 'path') return [];
      if (path !== undefined) return ruleOf(path, value, at);
      return itemsOf(value).flatMap((inner) => valuesOf(inner.value).map((body) => ruleOf(inner.key, body)));
    });
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

/** The conditions and denials that no rule for their path has any more. */
export function droppedConditions(before: readonly WrittenRule[], after: readonly WrittenRule[]): readonly string[] {
  const all = (rules: readonly WrittenRule[]): ReadonlySet<string> =>
    new Set(
      rules.flatMap(({ path, capabilities, conditions }) =>
        [...conditions, ...(capabilities.includes('deny') ? ['deny'] : [])].map(
          (condition) => `${path} had ${condition}`,
        ),
      ),
    );
  const kept = all(after);
  return [...all(before)].filter((one) => !kept.has(one));
}

/** Whether a policy is in JSON, and not in HCL. */
export const isJson = (text: string): boolean => text.trimStart().startsWith('{');

/** The parser does not count a byte order mark. */
const offsetOf = (text: string, { line, column }: Position): number =>
  text.split('\n', line - 1).reduce((sum, { length }) => sum + length + 1, column - 1) +
  Number(line === 1 && text.startsWith('\uFEFF'));

/** The text before and after the list or block at a position. */
function around(text: string, start: Position): readonly [string, string] {
  const from = offsetOf(text, start);
  const rest = text.slice(from);
  const lexer = new Lexer(rest, 'policy', isJson(text) ? 'json' : 'hcl');
  for (let depth = 0; ;) {
    const { kind, at } = lexer.next();
    if (kind === '{' || kind === '[') depth++;
    if (kind === 'end' || ((kind === '}' || kind === ']') && --depth === 0))
      return [text.slice(0, from), rest.slice(offsetOf(rest, at) + 1)];
  }
}

/** The text with one capability more, or one less, in a rule's `list`; all else stays as it was written. */
export function toggled(text: string, { list, capabilities }: WrittenRule, capability: string): string {
  const next = capabilities.includes(capability)
    ? capabilities.filter((each) => each !== capability)
    : [...capabilities, capability];
  return list ? around(text, list).join(`[${next.map((each) => JSON.stringify(each)).join(', ')}]`) : text;
}

/** The text with a rule at its end that grants `read` on a path. */
export const withRule = (text: string, path: string): string =>
  `${text.trimEnd()}\n\npath ${JSON.stringify(path)} {\n  capabilities = ["read"]\n}\n`.trimStart();

/** The text without a rule's `block`. */
export function withoutRule(text: string, { block }: WrittenRule): string {
  if (!block) return text;
  const [before, after] = around(text, block);
  return before + after.replace(/^\s*,?\s*/, '');
}

/** Which lines of a text are not in the longest part that it shares with the former one, counted from 0. */
export function newLines(before: string, after: string): ReadonlySet<number> {
  const [old, now] = [before.split('\n'), after.split('\n')];
  const shared = Array.from({ length: old.length + 1 }, () => new Uint32Array(now.length + 1));
  const length = (a: number, b: number): number => shared[a]?.[b] ?? 0;
  for (let a = old.length - 1; a >= 0; a--) {
    const row = shared[a];
    for (let b = now.length - 1; row && b >= 0; b--)
      row[b] = old[a] === now[b] ? length(a + 1, b + 1) + 1 : Math.max(length(a + 1, b), length(a, b + 1));
  }
  const found = new Set<number>();
  let a = 0;
  for (const [b, line] of now.entries()) {
    while (a < old.length && old[a] !== line && length(a + 1, b) >= length(a, b + 1)) a++;
    if (old[a] === line && a < old.length) a++;
    else found.add(b);
  }
  return found;
}
