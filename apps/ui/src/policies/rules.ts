/** What a rule can grant, as the table of a policy has it. */
export const CAPABILITIES = ['read', 'create', 'update', 'patch', 'delete', 'list', 'deny'] as const;

/** A rule in the text of a policy. */
export interface WrittenRule {
  readonly path: string;
  readonly line: number;
  readonly capabilities: readonly string[];
  /** Where its list of capabilities begins and ends in the text, without the brackets. */
  readonly from: number;
  readonly to: number;
}

const RULE = /^[^#\n]*?\bpath\s+"((?:[^"\\]|\\.)*)"\s*\{[^}]*?\bcapabilities\s*=\s*\[([^\]]*)\]/gm;

/** The rules of a policy in HCL, as far as they are written in the usual form. */
export const rulesOf = (text: string): readonly WrittenRule[] =>
  [...text.matchAll(RULE)].map((found) => {
    const [whole, path = '', list = ''] = found;
    const to = found.index + whole.length - 1;
    const name = found.index + whole.indexOf('path');
    return {
      path,
      line: text.slice(0, name).split('\n').length,
      capabilities: [...list.matchAll(/"([^"]+)"/g)].map(([, capability = '']) => capability),
      from: to - list.length,
      to,
    };
  });

/** The text with one capability more, or one less, in a rule; all else stays as it was written. */
export function toggled(text: string, { from, to, capabilities }: WrittenRule, capability: string): string {
  const next = capabilities.includes(capability)
    ? capabilities.filter((each) => each !== capability)
    : [...capabilities, capability];
  return text.slice(0, from) + next.map((each) => `"${each}"`).join(', ') + text.slice(to);
}

/** The text with a rule at its end that grants `read` on a path. */
export const withRule = (text: string, path: string): string =>
  `${text.trimEnd()}\n\npath ${JSON.stringify(path)} {\n  capabilities = ["read"]\n}\n`.trimStart();

const TOKEN = /"(?:[^"\\]|\\.)*"|(?:#|\/\/).*|\/\*[^]*?\*\/|\bpath\b|[{}]/g;

/** The text without the whole block of a rule; unchanged if that block is not closed. */
export function withoutRule(text: string, { from }: WrittenRule): string {
  let [start, depth] = [0, 0];
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token === 'path' && depth === 0) start = index;
    if (token === '{') depth++;
    if (token === '}' && --depth === 0 && start < from && from < index)
      return text.slice(0, start) + text.slice(index + 1).trimStart();
  }
  return text;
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
