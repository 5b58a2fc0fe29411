import { systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { parseNameTemplate } from './name-template.ts';

const NOW_MS = Date.UTC(2026, 11, 3, 4, 5, 6, 78);
const clock: Clock = {
  nowMs: () => NOW_MS,
  monotonicMs: () => 0,
  after: () => () => undefined,
  every: () => () => undefined,
};
const world = { clock, random: systemRandom };
const VALUES = { DisplayName: 'userpass-ann', RoleName: 'Readers_of_all' };

const made = (template: string): string => parseNameTemplate(template).make(VALUES, world);

describe('templates for names', () => {
  it.each([
    ['plain', 'plain'],
    ['', ''],
    ['fix-{{.RoleName}}-{{.DisplayName | truncate 4}}', 'fix-Readers_of_all-user'],
    ['{{uppercase .RoleName}}_{{unix_time}}', `READERS_OF_ALL_${String(Math.floor(NOW_MS / 1000))}`],
    ['{{.RoleName | lowercase | replace "_" "-"}}', 'readers-of-all'],
    ['{{ printf "%s:%05d|%-4s|%x" (.DisplayName | truncate 4) 42 "ab" "z" }}', 'user:00042|ab  |7a'],
    ['{{.DisplayName | truncate_sha256 10}}', 'us78c0ac39'],
    ['{{.DisplayName | truncate_sha256 12}}', 'userpass-ann'],
    ['{{timestamp "2006-01-02T15:04:05Z07:00"}}', '2026-12-03T04:05:06Z'],
    ['{{timestamp "Mon Jan _2 3:04PM .000 06"}}', 'Thu Dec  3 4:05AM .078 26'],
    ['{{unix_time_millis}}', String(NOW_MS)],
    ['{{printf "%q" "pw" | utf16le | base64}}', 'IgBwAHcAIgA='],
    ['{{"a" | base64}}{{sha256 "a" | truncate 6}}', 'YQ==ca9781'],
    ['a {{- .RoleName | truncate 1 -}} b', 'aRb'],
    ['{{/* says nothing */}}x', 'x'],
    ['{{if eq .RoleName "x"}}1{{else if .DisplayName}}2{{else}}3{{end}}', '2'],
    ['{{if and .RoleName (ne .RoleName "x")}}yes{{end}}', 'yes'],
    ['{{"a }} b\\u00e9\\x41"}}', 'a }} béA'],
    ['{{`raw\\n`}}', 'raw\\n'],
    ['{{printf "%d" "a"}}', '%!d(string=a)'],
    ['{{range 2}}{{slice $.RoleName 0 4}}{{end}}', 'ReadRead'],
    ['{{"ключ" | truncate 5}}', 'кл'],
  ])('makes %j into %j', (template, name) => {
    expect(made(template)).toBe(name);
  });

  it('makes another name each time where something is random', () => {
    const template =
      '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (random 20) (unix_time) | truncate 63 }}';
    expect(made(template)).toMatch(/^v-userpass-Readers_-[0-9A-Za-z]{20}-\d{10}$/);
    expect(made(template)).not.toBe(made(template));
    expect(made('{{uuid}}')).toMatch(/^[0-9a-f]{8}-[0-9a-f-]{27}$/);
  });

  it.each([
    ['{{.Nothing', 'unclosed action'],
    ['{{.Nothing}}', 'there is no .Nothing, only .DisplayName, .RoleName'],
    ['{{.__proto__}}', 'there is no .__proto__'],
    ['{{nope}}', 'function "nope" not defined'],
    ['{{constructor}}', 'function "constructor" not defined'],
    ['{{}}', 'missing value'],
    ['{{(uuid}}', 'unclosed left paren'],
    ['{{truncate 0 "a"}}', 'max length must be > 0'],
    ['{{truncate_sha256 8 "a"}}', 'max length must be > 8'],
    ['{{truncate "a" 3}}', 'expected int; got string'],
    ['{{truncate 3}}', 'wrong number of args for truncate: want 2 got 1'],
    ['{{random 100000000}}', 'expected a length of 0 to 1000'],
    ['{{if true}}x', '{{end}} is missing'],
    ['{{end}}', 'unexpected'],
    ['{{"a" "b"}}', "can't give argument to non-function"],
    ['{{$x}}', 'undefined variable "$x"'],
    ['{{range 100000000}}{{end}}', 'expected at most 10000 characters'],
    ['{{define "a"}}{{template "a"}}{{end}}{{template "a"}}', 'exceeded maximum template depth'],
  ])('refuses %j: %s', (template, reason) => {
    expect(() => made(template)).toThrow(reason);
  });

  it.each([
    ['replace', `{{"${'a'.repeat(100)}" | replace "a" "${'b'.repeat(100)}" | replace "b" "${'c'.repeat(100)}"}}`],
    ['replace between characters', `{{replace "" "${'b'.repeat(900)}" "${'a'.repeat(900)}"}}`],
    ['printf', `{{printf "${'%1000d'.repeat(100)}" ${'1 '.repeat(100)}}}`],
    ['many steps', `{{random 1000 ${'| uppercase'.repeat(20)}}}`],
    ['a value', '{{.Long | truncate 8}}'],
  ])('makes no texts without end: %s', (_, template) => {
    const make = () => parseNameTemplate(template).make({ Long: 'x'.repeat(20_000) }, world);
    expect(make).toThrow('expected at most 10000 characters');
  });

  it('reads no template that would take long', () => {
    expect(() => parseNameTemplate(`{{${'('.repeat(2000)}`)).toThrow('expected at most 2000 characters, got 2002');
    const deep = `{{${'('.repeat(990)}uuid${')'.repeat(990)}}}`;
    expect(made(deep)).toHaveLength(36);
    const long = (text: string) => () => parseNameTemplate(text, 20_000);
    expect(long(`${'x'.repeat(10_000)}{{uuid}}`)).not.toThrow();
    expect(long(`{{${'('.repeat(2000)}uuid${')'.repeat(2000)}}}`)).toThrow('at most 2000 characters');
    expect(long('{{if true}}'.repeat(500))).toThrow('at most 2000 characters');
  });
});
