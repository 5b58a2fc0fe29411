import type { Permission } from './rule.ts';
import { SegmentIndex } from './segment-index.ts';
import { escaped, matchesSegments, segmentRule } from './segment-rule.ts';
import type { SegmentRule } from './segment-rule.ts';

const ruleFor = (path: string): SegmentRule => segmentRule({ path } as Permission);

const patternsOf = (rules: readonly SegmentRule[]): string[] => rules.map(({ permission }) => permission.path).sort();

/** Returns every path of one to `depth` of these segments. */
function allPaths(segments: readonly string[], depth: number): string[] {
  if (depth === 0) return [];
  const tails = allPaths(segments, depth - 1);
  return segments.flatMap((first) => [first, ...tails.map((tail) => `${first}/${tail}`)]);
}

describe('the index of rules with +', () => {
  it.each([1, 7, 61])('finds what a comparison with each rule finds, among one in %i of all patterns', (stride) => {
    const bare = allPaths(['+', '', 'a', 'ab', escaped('+'), escaped('a*')], 3);
    const patterns = bare.flatMap((path) => [path, `${path}*`]);
    const rules = patterns.filter((_, index) => index % stride === 0).map(ruleFor);
    const index = new SegmentIndex(rules);
    for (const path of allPaths(['+', '', 'a', 'abc', 'a*'], 4)) {
      const parts = path.split('/');
      const expected = rules.filter((rule) => matchesSegments(rule, parts));
      expect([path, patternsOf(index.matching(parts))]).toEqual([path, patternsOf(expected)]);
    }
  });

  it.each(['secret/+/N/*', 'secret/data/N/+/*', '+/+/N', 'secret/+/N-*'])('takes linear steps for %s', (shape) => {
    const stepsFor = (count: number): number => {
      let steps = 0;
      const patterns = Array.from({ length: count }, (_, number) => shape.replace('N', `t${String(number)}`));
      const counted = patterns.map(ruleFor).map((rule) => ({
        ...rule,
        get parts() {
          steps++;
          return rule.parts;
        },
      }));
      const index = new SegmentIndex(counted);
      for (const pattern of patterns)
        expect(patternsOf(index.matching(pattern.replaceAll(/[+*]/g, 'x').split('/')))).toEqual([pattern]);
      return steps;
    };
    expect(stepsFor(1000)).toBeLessThanOrEqual(11 * stepsFor(100));
  });

  it('takes rules with more segments than the call stack has frames', () => {
    const folder = 'a/'.repeat(20_000);
    const rules = Array.from({ length: 10 }, (_, number) => ruleFor(`+/${folder}${String(number)}`));
    expect(new SegmentIndex(rules).matching(`x/${folder}3`.split('/'))).toEqual([rules[3]]);
  });
});
