import { mergeText, overwrites } from './merge-text.ts';
import { numbers } from './numbers.fixture.ts';

const rule = (path: string, capability = 'read'): string => `path "${path}" {\n  capabilities = ["${capability}"]\n}\n`;

it('keeps the rules that both have appended', () => {
  const base = rule('a');
  const merged = mergeText(base, base + rule('mine'), base + rule('theirs'));
  expect(merged).toBe(base + rule('theirs') + rule('mine'));
  expect(overwrites(base, base + rule('theirs'), merged)).toBe(false);
});

it('makes the same change once', () => {
  expect(mergeText(rule('a'), rule('a') + rule('b'), rule('a') + rule('b'))).toBe(rule('a') + rule('b'));
});

it('keeps my rule where both changed it, and says so', () => {
  const merged = mergeText(rule('a'), rule('a', 'list'), rule('a', 'deny'));
  expect(merged).toBe(rule('a', 'list'));
  expect(overwrites(rule('a'), rule('a', 'deny'), merged)).toBe(true);
});

it.each([
  ['on separate lines', rule],
  ['around a comment', (path: string, capability?: string) => rule(path, capability).replace('\n', '\n  # }\n')],
])('makes no rule of their path and my capabilities, %s', (_, ruleOf) => {
  const [base, mine, theirs] = [ruleOf('dev/*'), ruleOf('dev/*', 'delete'), ruleOf('*')];
  const merged = mergeText(base, mine, theirs);
  expect(merged).toBe(mine);
  expect(overwrites(base, theirs, merged)).toBe(true);
});

it('keeps changes of neighboring rules', () => {
  const [base, theirs] = [rule('{{a}}') + rule('b'), rule('{{a}}') + rule('b', 'deny')];
  const merged = mergeText(base, rule('{{a}}', 'list') + rule('b'), theirs);
  expect(merged).toBe(rule('{{a}}', 'list') + rule('b', 'deny'));
  expect(overwrites(base, theirs, merged)).toBe(false);
});

it('loses no typed line, and no change of theirs without saying so', () => {
  const lines = ['0', '1', '2', '3', '4', '5'];
  for (let seed = 1; seed <= 500; seed++) {
    const next = numbers(Math.imul(seed, 0x9e3779b1));
    const edit = (author: string): string[] =>
      lines.flatMap((line) => [[], [author + line], [line, author + line]][next(9)] ?? [line]);
    const mine = edit('mine');
    const theirs = edit('theirs');
    const text = (some: readonly string[]): string => [...some, ''].join('\n');
    const merged = mergeText(text(lines), text(mine), text(theirs)).split('\n');
    const isKept = (edited: readonly string[]): boolean =>
      edited.every((line) => lines.includes(line) || merged.includes(line)) &&
      lines.every((line) => edited.includes(line) || !merged.includes(line));
    const isWarned = overwrites(text(lines), text(theirs), merged.join('\n'));
    expect({ seed, mine: isKept(mine), theirs: isKept(theirs) || isWarned }).toEqual({
      seed,
      mine: true,
      theirs: true,
    });
  }
});

it.each([
  [
    'its brace is on the next line',
    (path: string, may: string) => `path "${path}"\n{\n  capabilities = ["${may}"]\n}\n`,
  ],
  [
    'a comment has a brace',
    (path: string, may: string) => `path "${path}" { /* } */\n  capabilities = ["${may}"]\n}\n`,
  ],
  [
    'a comment of several lines has a brace',
    (path: string, may: string) => `path "${path}" { /*\n}\n*/\n  capabilities = ["${may}"]\n}\n`,
  ],
])('keeps a rule whole if %s', (_, written) => {
  const mine = written('*', 'read');
  expect(mergeText(written('dev/*', 'read'), mine, written('dev/*', 'delete'))).toBe(mine);
});

it('merges no rule into a comment', () => {
  const base = rule('a') + rule('b');
  const mine = rule('a') + rule('a/private', 'deny') + rule('b');
  const theirs = `/*\n${base}*/\n`;
  const merged = mergeText(base, mine, theirs);
  expect(merged).toBe(mine);
  expect(overwrites(base, theirs, merged)).toBe(true);
});
