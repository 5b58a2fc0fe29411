import { RequestError } from '@coffer/sdk';
import { parsePasswordPolicy } from './parse-password-policy.ts';

function parse(text: string) {
  const warnings: string[] = [];
  return { policy: parsePasswordPolicy(text, (warning) => warnings.push(warning)), warnings };
}

const HAN = Array.from({ length: 4096 }, (_, index) => String.fromCodePoint(0x4e00 + index)).join('');

const AB = { charset: ['a', 'b'], minChars: 0 };

describe('a password policy', () => {
  it('has a length and rules', () => {
    const text = `
      length = 20
      rule "charset" {
        charset = "aba"
      }
      # Characters outside of the basic plane are one each.
      rule "charset" { charset = "é🂡 " min-chars = 2 }`;
    expect(parse(text)).toEqual({
      policy: { length: 20, rules: [AB, { charset: ['é', '🂡', ' '], minChars: 2 }] },
      warnings: [],
    });
  });

  it.each([
    '{"length": 8, "rule": [{"charset": [{"charset": "ab", "min-chars": 0}]}]}',
    '{"length": 8, "rule": {"charset": {"charset": "ab"}}}',
    'length = 8 rule { charset { charset = "ab" } }',
    'Length = 8 rule "charset" { CHARSET = "ab" Min-Chars = 0 }',
    'length = 8 rule "charset" { charset = "ab" min-chars = -3 }',
  ])('may also be written as %s', (text) => {
    expect(parse(text)).toEqual({ policy: { length: 8, rules: [AB] }, warnings: [] });
  });

  it('may have 32 rules, or 4096 characters', () => {
    expect(parse(`length = 8\n${'rule "charset" { charset = "ab" }\n'.repeat(32)}`).policy.rules).toHaveLength(32);
    expect(parse(`length = 8 rule "charset" { charset = "${HAN}" }`).policy.rules[0]?.charset).toHaveLength(4096);
  });

  it('says what has no effect', () => {
    const { policy, warnings } = parse('name = "x" length = 8 rule "charset" { charset = "ab" min-char = 4 }');
    expect(policy).toEqual({ length: 8, rules: [AB] });
    expect(warnings).toEqual([
      '"name" has no effect in a password policy',
      'rule 1: "min-char" has no effect; expected charset and min-chars',
    ]);
  });

  it.each([4, 100])('may ask for %i characters', (length) => {
    const text = `length = ${String(length)} rule "charset" { charset = "a" min-chars = ${String(length)} }`;
    expect(parse(text).policy).toEqual({ length, rules: [{ charset: ['a'], minChars: length }] });
  });

  const rule = 'rule "charset" { charset = "ab" }';
  it.each([
    ['nonsense', 'policy:1:9: expected = or { after "nonsense", found the end of the file'],
    ['length = 8', 'no charset specified'],
    [`length = 8 rule "charset" {}`, 'policy:1:27: rule 1: no charset specified'],
    [`length = 8\n${rule}\nrule "charset" { charset = "" }`, 'policy:3:16: rule 2: no charset specified'],
    [`length = 8 rule "charset" { charset = "a\\n" }`, 'rule 1: non-printable character in charset'],
    [`length = 8 rule "charset" { charset = "\\u200b" }`, 'rule 1: non-printable character in charset'],
    [`length = 8 rule "charset" { charset = 12 }`, 'rule 1: charset: expected a string, found number'],
    [`length = 8 rule "charset" { charset = "a" charset = "b" }`, '"charset" is already set'],
    [`length = 8 rule "other" { charset = "ab" }`, 'unrecognized rule type other: expected charset'],
    [`length = 8 rule "charset" "x" { charset = "ab" }`, 'rule: expected one label, "charset"'],
    [`length = 8 rule = "charset"`, 'rule: expected { … }, found string'],
    ['{"length": 8, "rule": [{"charset": []}]}', 'rule: expected { … }, found an empty list'],
    [`length = "8" ${rule}`, 'length: expected an integer, found string'],
    [`length = 8.5 ${rule}`, 'length: expected an integer, found 8.5'],
    [`length = 8 length = 9 ${rule}`, '"length" is already set'],
    ['length = 8 rule "charset" { charset = "ab" min-chars = "1" }', 'min-chars: expected an integer, found string'],
    [
      'length = 8 rule "charset" { charset = "ab" min-chars = 9 }',
      'rule 1: specified rules require at least 9 characters but 8 is specified',
    ],
    [
      'length = 4\nrule "charset" { charset = "ab" min-chars = 3 }\nrule "charset" { charset = "ab" min-chars = 2 }',
      'policy:3:16: rule 2: specified rules require at least 5 characters but 4 is specified',
    ],
    [' '.repeat(10_001), 'expected at most 10000 characters'],
    [`length = 8\n${`${rule}\n`.repeat(33)}`, 'expected at most 32 rules, found 33'],
    [
      `length = 8 rule "charset" { charset = "${HAN.slice(0, 4000)}" } rule "charset" { charset = "${HAN.slice(0, 97)}" }`,
      'expected at most 4096 characters in all charsets, found 4097',
    ],
  ])('is refused: %s', (text, expected) => {
    expect(() => parse(text)).toThrow(expected);
    expect(() => parse(text)).toThrow(/^invalid password policy: /);
    expect(() => parse(text)).toThrow(RequestError);
  });

  it.each(['', 'length = 3', 'length = 0', 'length = -8', 'length = 101'])(
    'of no such length is refused: %s',
    (length) => {
      expect(() => parse(`${length} ${rule}`)).toThrow(badLength);
    },
  );
  const badLength = 'passwords must be between 4 and 100 characters';
});
