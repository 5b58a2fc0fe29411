import { parseExact } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { changedFields } from '../api/conflict.ts';
import { numbers } from '../editor/numbers.fixture.ts';
import {
  beginDraft,
  conflictingKeys,
  jsonProblem,
  mergedValues,
  rebaseSecret,
  withEdit,
  withJson,
  withoutEdit,
} from './secret-draft.ts';
import type { Snapshot } from './secret-draft.ts';

function stored(json: string, version = 1): Snapshot {
  const values = parseExact(json) as Values;
  return { exists: true, version, names: Object.keys(values), values };
}

const SCALARS = [
  'null',
  'true',
  '0.10',
  '-0',
  '1e999',
  '12345678901234567890',
  '""',
  '"a b"',
  '"\u2028</script>"',
  '"\\ud800"',
];
const NAMES = ['a', '__proto__', 'constructor', 'ü.b', '', ' x ', '{"', 'toString'];

/** Any JSON as text, whose numbers no engine may round. */
function jsonText(next: (below: number) => number, depth: number): string {
  const kind = next(depth > 0 ? 4 : 2);
  const count = next(4);
  if (kind === 2) return `[${Array.from({ length: count }, () => jsonText(next, depth - 1)).join()}]`;
  return kind === 3 ? objectText(next, depth - 1, count) : (SCALARS[next(SCALARS.length)] ?? '');
}

function objectText(next: (below: number) => number, depth: number, count: number): string {
  const names = new Set(Array.from({ length: count }, () => NAMES[next(NAMES.length)] ?? ''));
  return `{${[...names].map((name) => `${JSON.stringify(name)}:${jsonText(next, depth)}`).join()}}`;
}

const SEEDS = Array.from({ length: 300 }, (_, at) => at + 1);

it('keeps any JSON as it was typed when the user goes on in the form', () => {
  for (const seed of SEEDS) {
    const next = numbers(seed);
    const [before, typed] = [objectText(next, 3, 6), objectText(next, 3, 6)];
    const after = mergedValues(withEdit(withJson(beginDraft(stored(before)), typed), 'a', 'new'));
    expect(changedFields({ ...stored(typed).values, a: 'new' }, after)).toEqual([]);
  }
});

it('takes a key away, and brings back what is stored', () => {
  const draft = withJson(beginDraft(stored('{"a":{"x":1.0},"b":"2"}')), '{"a":"z","b":"2"}');
  expect([...draft.edits]).toEqual([['a', 'z']]);
  expect(JSON.stringify(mergedValues(withoutEdit(draft, 'a')))).toBe('{"a":{"x":1.0},"b":"2"}');
  expect(JSON.stringify(mergedValues(withEdit(draft, 'a', undefined)))).toBe('{"b":"2"}');
});

it.each(['[]', 'null', '"x"', '1e999', '{', '', '{"a":1,"a":2}'])('takes %s for no secret', (text) => {
  expect(jsonProblem(text)).toBeDefined();
});

it('finds a conflict only in a key that the user has changed, also after the rebase', () => {
  const typed = withJson(beginDraft(stored('{"A":"1","LOG":"info"}')), '{"A":"2","LOG":"info"}');
  const rebased = rebaseSecret(typed, stored('{"A":"1","LOG":"debug"}', 2));
  expect(conflictingKeys(rebased)).toEqual([]);
  expect(mergedValues(rebased)).toEqual({ A: '2', LOG: 'debug' });
  expect(conflictingKeys(withEdit(rebased, 'LOG', 'warn'))).toEqual(['LOG']);
});

it('does not claim that changes fit together where nobody could compare them', () => {
  const draft = withEdit(beginDraft({ exists: true, version: 1 }), 'A', 'mine');
  expect(conflictingKeys(rebaseSecret(draft, { exists: true, version: 2 }))).toBe('unknown');
});
