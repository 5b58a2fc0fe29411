import { ConfigError, Lexer, hclText, parseHclOrJson } from '@coffer/hcl';
import type { HclItem, HclValue, Position } from '@coffer/hcl';
import { conditionsOf, factorsOf, itemAt, itemsOf, textOf, valuesAt, valuesOf } from './conditions.ts';

/** The columns of a policy's table. */
export const CAPABILITIES: readonly string[] = ['read', 'create', 'update', 'patch', 'delete', 'list', 'sudo', 'deny'];
export const WRITES: readonly string[] = ['create', 'update', 'patch', 'delete', 'recover'];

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
  readonly controlGroup: HclItem | undefined;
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
  const listed = itemAt(body, 'capabilities')?.value;
  return {
    path: path.replace(/^\//, ''),
    capabilities: [...new Set([...older, ...valuesAt(body, 'capabilities').map(textOf)])],
    conditions: conditionsOf(body),
    list: listed?.kind === 'list' && older.length === 0 ? listed.at : undefined,
    block,
    controlGroup: itemAt(body, 'control_group'),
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
export function around(text: string, start: Position): readonly [string, string] {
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

/** The text with another list or block at a position, or with none. The comments in the former one stay. */
export function replaced(text: string, at: Position, next: string): string {
  const [before, after] = around(text, at);
  const parts = text
    .slice(before.length, text.length - after.length)
    .match(/"(?:\\.|[^"\\])*"|(?:#|\/\/).*|\/\*[^]*?\*\//g);
  const comments = parts?.flatMap((part) => (part.startsWith('"') ? [] : `${part}\n    `)).join('') ?? '';
  if (next.startsWith('[')) return `${before}[${comments}${next.slice(1)}${after}`;
  if (next !== '') return before + comments + next + after;
  return (before + comments).replace(/[ \t]+$/, '') + after.replace(/^(?:\s*,)?(?:[ \t\r]*\n)?/, '');
}

export const listText = (items: readonly string[]): string => `[${items.map(hclText).join(', ')}]`;

/** In `controlled_capabilities`, "write" stands for two capabilities. */
export const controlledBy = (list: HclValue): readonly string[] =>
  valuesOf(list).flatMap((value) => (textOf(value) === 'write' ? ['create', 'update'] : textOf(value)));

/**
 * The text with one capability more, or one less, in a rule's `list`. A write also joins or leaves each
 * `controlled_capabilities`, so that it is no way around the approval. All else stays as it was written.
 */
export function toggled(text: string, { list, capabilities, controlGroup }: WrittenRule, capability: string): string {
  if (!list) return text;
  const lists = [{ at: list, items: capabilities }];
  for (const factor of controlGroup && WRITES.includes(capability) ? factorsOf(controlGroup.value) : []) {
    const controlled = itemAt(factor.value, 'controlled_capabilities')?.value;
    if (controlled?.kind === 'list') lists.push({ at: controlled.at, items: controlledBy(controlled) });
  }
  const added = capabilities.includes(capability) ? [] : [capability];
  const next = (items: readonly string[]): string => listText([...items.filter((one) => one !== capability), ...added]);
  // Editing from the end keeps the earlier positions valid.
  lists.sort((a, b) => offsetOf(text, b.at) - offsetOf(text, a.at));
  return lists.reduce((edited, { at, items }) => replaced(edited, at, next(items)), text);
}

/** The text with a rule at its end that grants `read` on a path. */
export const withRule = (text: string, path: string): string =>
  `${text.trimEnd()}\n\npath ${hclText(path)} {\n  capabilities = ["read"]\n}\n`.trimStart();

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
