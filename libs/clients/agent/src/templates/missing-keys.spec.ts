/* What a template makes of a key that its secret lacks, by default and with `error_on_missing_key`. */
import { secretValue } from '../secrets/secret-value.ts';
import { TestServer } from '../test-server.fixture.ts';
import { AgentTemplate } from './agent-template.ts';

const server = new TestServer();
beforeAll(() => server.open());
afterAll(() => server.close());

function render(actions: string, failsOnMissingKey?: boolean): string | undefined {
  const contents = `{{ with secret "kv/app" }}{{ $d := .Data }}${actions}{{ end }}`;
  const place = { destination: '/app.conf', renewalThreshold: 0.9 };
  const template = new AgentTemplate({ contents, failsOnMissingKey, denied: [] }, place, server.world());
  const value = secretValue({ data: { user: 'ann', none: null } });
  return template.render(() => ({ value })).text;
}

it.each([
  ['{{ .Data.password }}', '<no value>'],
  ['{{ $p := .Data.password }}{{ $p }}', '<no value>'],
  ['{{ (.Data.db).password }}', '<no value>'],
  ['{{ index .Data "pass-word" }}', '<no value>'],
  ['{{ or .Data.password .Data.secret }}', '<no value>'],
  ['{{ sprig_coalesce .Data.password .Data.secret }}', '<no value>'],
  ['{{ define "t" }}{{ . }}{{ end }}{{ template "t" .Data.password }}', '<no value>'],
  ['{{ define "t" }}{{ .Data.user }}{{ end }}{{ template "t" }}', '<no value>'],
  ['{{ printf "%s:%s" .Data.user .Data.password }}', 'ann:%!s(<nil>)'],
  ['{{ .Data.password | toJSON }}', 'null'],
  ['{{ .Data.password | sprig_quote }}', ''],
  ['{{ sprig_dict "password" $d.password | toJSON }}', '{"password":null}'],
  ['{{ sprig_int .Data.port }}', '0'],
])('%s fails, unless error_on_missing_key is false', (given, text) => {
  // A definition must be at the top of a template.
  const actions = given.replace(/^(\{\{ define.*?end \}\})/, '{{ end }}$1{{ with secret "kv/app" }}');
  expect(() => render(actions)).toThrow(/has no .*key.*error_on_missing_key = false/);
  expect(() => render(actions, true)).toThrow(/key/);
  expect(render(actions, false)).toBe(text);
});

it.each([
  ['{{ if .Data.port }}yes{{ else }}no{{ end }}', 'no'],
  ['{{ with .Data.port }}{{ . }}{{ else }}80{{ end }}', '80'],
  ['{{ range .Data.hosts }}{{ . }}{{ else }}none{{ end }}', 'none'],
  ['{{ or .Data.port "80" }}', '80'],
  ['{{ if and .Data.user (not .Data.port) }}yes{{ end }}', 'yes'],
  ['{{ eq .Data.mode "tls" }} {{ ne .Data.mode nil }}', 'false false'],
  ['{{ $p := .Data.port }}{{ $p | sprig_default 80 }}', '80'],
  ['{{ index .Data "a-b" | sprig_default "c" | toJSON }}', '"c"'],
  ['{{ sprig_coalesce .Data.name .Data.user }} {{ sprig_empty .Data.port }}', 'ann true'],
  ['{{ sprig_ternary .Data.port 80 false }} {{ sprig_kindIs "invalid" .Data.port }}', '80 true'],
  ['{{ .Data.hosts | contains "a" }} {{ if (.Data.db).host }}yes{{ end }}', 'false '],
  ['{{ toJSON .Data.none }} {{ index .Data "none" | toJSON }}', 'null null'],
  ['{{ or .Data.none "80" }} {{ .Data.none | sprig_default 80 }}', '80 80'],
  ['{{ range $k, $v := .Data }}{{ if ne $v nil }}{{ $k }}: {{ $v }};{{ end }}{{ end }}', 'user: ann;'],
  [
    '{{ range sprig_list 0 false "" sprig_dict sprig_list }}{{ if ne . nil }}{{ . }};{{ end }}{{ end }}',
    '0;false;;map[];[];',
  ],
])('%s renders by default', (actions, text) => {
  expect([render(actions), render(actions, false)]).toEqual([text, text]);
});

it.each([
  ['{{ .Data.none }}', '<no value>'],
  ['{{ $p := index .Data "none" }}{{ $p }}', '<no value>'],
  ['{{ range $k, $v := .Data }}{{ $k }}: {{ $v }};{{ end }}', 'none: <no value>;user: ann;'],
  ['{{ printf "%s" .Data.none }}', '%!s(<nil>)'],
  ['{{ .Data.none | sprig_quote }}', ''],
])('%s fails for a stored null, unless error_on_missing_key is false', (actions, text) => {
  expect(() => render(actions)).toThrow(/is null.*error_on_missing_key = false/);
  expect(render(actions, false)).toBe(text);
});

it('a field of a missing key fails, also in a condition', () => {
  expect(() => render('{{ if .Data.db.host }}yes{{ end }}')).toThrow('.host');
});

it('error_on_missing_key = true also rejects a condition', () => {
  expect(() => render('{{ if .Data.port }}yes{{ end }}', true)).toThrow('no entry for key "port"');
});
