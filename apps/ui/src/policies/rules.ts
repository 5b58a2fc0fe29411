/** What a rule can grant, as the table of a policy has it. */
export const CAPABILITIES = ['read', 'create', 'update', 'patch', 'delete', 'list', 'deny'] as const;

/** A rule in the text of a policy. */
export interface WrittenRule {
  readonly path: string;
  readonly line: number;
  readonly capabilities: readonly string[];
  /** What else it requires or limits, in words. */
  readonly conditions: readonly string[];
  /** Where its list of capabilities begins and ends in the text, without the brackets. */
  readonly from: number;
  readonly to: number;
}

const CONDITIONS: ReadonlyMap<string, string> = new Map([
  ['control_group', 'approval'],
  ['mfa_methods', 'MFA'],
  ['allowed_client_cidrs', 'client addresses'],
  ['min_wrapping_ttl', 'response wrapping'],
  ['max_wrapping_ttl', 'response wrapping'],
  ['allowed_parameters', 'allowed parameters'],
  ['denied_parameters', 'denied parameters'],
  ['required_parameters', 'required parameters'],
  ['subscribe_event_types', 'event types'],
  ['expiration', 'expiration'],
]);

const TOKEN = /"(?:[^"\\]|\\.)*"|(?:#|\/\/).*|\/\*[^]*?\*\/|\w+|[{}[\]=]/g;

/** The rules of a policy in HCL that have a list of capabilities. */
export function rulesOf(text: string): readonly WrittenRule[] {
  const tokens = [...text.matchAll(TOKEN)].filter(([token]) => !/^[#/]/.test(token));
  const words = tokens.map(([token]) => token.replace(/^"|"$/g, ''));
  const rules: WrittenRule[] = [];
  let [start, depth] = [0, 0];
  let conditions: string[] = [];
  for (const [at, [token]] of tokens.entries()) {
    if (token === '{' && depth === 0) [start, conditions] = [at - 2, []];
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (depth !== 1 || words[start] !== 'path' || words[at - 1] === '=') continue;
    const condition = CONDITIONS.get(words[at] ?? '');
    if (condition !== undefined && !conditions.includes(condition)) conditions.push(condition);
    if (words[at] !== 'capabilities') continue;
    const end = words.indexOf(']', at);
    const [opening, closing] = [tokens[at + 2], tokens[end]];
    if (opening?.[0] !== '[' || !closing) continue;
    rules.push({
      path: words[start + 1] ?? '',
      line: text.slice(0, tokens[start]?.index).split('\n').length,
      capabilities: words.slice(at + 3, end),
      conditions,
      from: opening.index + 1,
      to: closing.index,
    });
  }
  return rules;
}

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
