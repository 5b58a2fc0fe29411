import { parseNestedJson, refuseLargeJson } from './nested-json.ts';
import { textPairs } from '../fields/text-pairs.ts';

describe('JSON in a text', () => {
  const withMembers = (count: number): string => `{"a":[${'[],'.repeat(count)}1]}`;

  it('is parsed where a body with as much would be', () => {
    expect(parseNestedJson('{"a":[1,"[,[,[,"],"b":12345678901234567890}')).toMatchObject({ a: [1, '[,[,[,'] });
    expect(parseNestedJson(withMembers(20_000))).toBeDefined();
    expect(() => refuseLargeJson(withMembers(20_000))).not.toThrow();
  });

  it.each([
    ['members', withMembers(30_000)],
    ['levels', `${'['.repeat(301)}${']'.repeat(301)}`],
  ])('is refused for its %s before it takes time', (_, text) => {
    expect(parseNestedJson(text)).toBeUndefined();
    expect(() => refuseLargeJson(text)).toThrow('expected at most 50000 members and 300 levels');
  });

  it('is no way around that as a list of pairs', () => {
    expect(textPairs('a=b,c=d')).toEqual({ a: 'b', c: 'd' });
    expect(textPairs(`${'a=b,'.repeat(20_000)}a=b`)).toBeUndefined();
  });
});
