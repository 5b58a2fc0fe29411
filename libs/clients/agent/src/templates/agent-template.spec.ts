import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import bcrypt from 'bcrypt';
import { parseExactJson, systemClock } from '@coffer/kernel';
import type { TemplateSource } from '../config/agent-config.ts';
import { secretValue } from '../secrets/secret-value.ts';
import { TestServer } from '../test-server.fixture.ts';
import { AgentTemplate } from './agent-template.ts';

interface Vector {
  readonly template: string;
  /** In base64. Without it the template fails. */
  readonly text?: string;
}

describe('templates of an agent', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());

  const template = (contents: string, more: Partial<TemplateSource> = {}): AgentTemplate =>
    new AgentTemplate(
      { contents, failsOnMissingKey: false, denied: [], ...more },
      { destination: '/a.conf', renewalThreshold: 0.9 },
      server.world(),
    );

  it.each(['functions.json', 'vault-functions.json'])('make what other programs make of them: %s', (name) => {
    const file = join(import.meta.dirname, '../../testdata', name);
    const vectors = JSON.parse(readFileSync(file, 'utf8')) as readonly Vector[];
    expect(vectors.length).toBeGreaterThan(50);
    const differing = vectors.flatMap((vector) => {
      let made: string | undefined;
      try {
        made = Buffer.from(template(vector.template).render(() => undefined).text ?? '', 'latin1').toString('base64');
      } catch (error) {
        if ((error as Error).name !== 'TemplateError') throw error;
      }
      return made === vector.text ? [] : [{ ...vector, made }];
    });
    expect(differing).toEqual([]);
  });

  it('tell how long ago a time was', () => {
    const world = server.world({ ...systemClock, nowMs: () => Date.parse('2020-01-03T01:00:00.600Z') });
    const contents =
      '{{ $t := sprig_toDate "2006" "2020" }}{{ sprig_ago $t }} {{ sprig_durationRound $t }} {{ sprig_ago 1578013200 }}';
    const own = new AgentTemplate(
      { contents, failsOnMissingKey: false, denied: [] },
      { destination: '/a', renewalThreshold: 0.9 },
      world,
    );
    expect(own.render(() => undefined).text).toBe('49h0m1s 2d 1s');
  });

  it('shuffle all characters of a text', () => {
    const letters = 'abcdefghijklmnopqrstuvwxyz';
    const { text = '' } = template(`{{ sprig_shuffle "${letters}" }}`).render(() => undefined);
    expect(text).not.toBe(letters);
    expect([...text].sort().join('')).toBe(letters);
  });

  it('wait for secrets, and see them as the server wrote them', () => {
    const own = template('{{ with secret "kv/app" }}{{ .Data.port }} {{ .Data.text | toJSON }}{{ end }}');
    expect(own.render(() => undefined)).toEqual({ text: undefined, used: new Set(['read kv/app?']) });
    const value = secretValue({ data: { port: 5432, text: 'a<b' } });
    expect(own.render(() => ({ value })).text).toBe('5432 "a\\u003cb"');
  });

  it('print the parts that an answer does not have as Go does', () => {
    const own = template(
      '{{ with secret "a" }}{{ .Auth }} {{ toJSON .WrapInfo }} {{ not .Auth }} {{ toJSON . }}{{ end }}',
    );
    const value = secretValue({ data: {} });
    expect(own.render(() => ({ value })).text).toMatch(/^<nil> null true .*"Auth":null,"WrapInfo":null/);
  });

  it('hash a password for a web server', async () => {
    const { text = '' } = template('{{ sprig_htpasswd "ann" "pä" }}').render(() => undefined);
    expect(text).toMatch(/^ann:\$2a\$10\$/);
    expect(await bcrypt.compare('pä', text.slice('ann:'.length))).toBe(true);
  });

  it('tell whole numbers of YAML from others', () => {
    const own = template(
      '{{ with parseYAML "a: 8080\\nb: 0x10\\nc: 1.5" }}{{ eq .a 8080 }} {{ .b }} {{ .c }} {{ toJSON . }}{{ end }}',
    );
    expect(own.render(() => undefined).text).toBe('true 16 1.5 {"a":8080,"b":16,"c":1.5}');
  });

  it('write fractions of a secret in YAML and TOML as Go does, and in JSON as they came', () => {
    const own = template('{{ with secret "a" }}{{ toYAML .Data }} {{ toTOML .Data }} {{ toJSON .Data }}{{ end }}');
    const value = secretValue({ data: parseExactJson('{"f":1.50}') as Record<string, unknown> });
    expect(own.render(() => ({ value })).text).toBe('f: 1.5 f = 1.5 {"f":1.50}');
  });

  it('read no file outside of their sandbox that another template has read', () => {
    const read = (sandboxPath?: string): ReadonlySet<string> =>
      template('{{ file "/etc/hostname" }}', sandboxPath === undefined ? {} : { sandboxPath }).render(() => undefined)
        .used;
    expect(read('/srv')).not.toEqual(read());
    expect(read('/srv')).not.toEqual(read('/etc'));
    expect(read('/srv')).toEqual(read('/srv'));
  });

  it.each([
    'range $secret }}{{ end',
    'range $i, $x := parseInt $pin }}{{ end',
    'parseInt $secret',
    'parseBool $secret',
    'loop $secret',
    'parseJSON $secret',
    'sprig_mustToDate "2006" $secret',
    'sprig_semver (print "1.0.0-.." $secret)',
    'sprig_urlParse (print "a://b:" $secret)',
    'parseYAML (print "a: [" $secret)',
    'regexMatch (print "(" $secret) ""',
    'secret "transit/encrypt/a" $secret',
    'plugin "sh" "-c" (print "echo " $secret "; echo " $secret " >&2; exit 3")',
  ])('show no secret where they fail: %s', (action) => {
    const own = template(
      `{{ with secret "kv/a" }}{{ $secret := .Data.a }}{{ $pin := .Data.pin }}{{ ${action} }}{{ end }}`,
    );
    const value = secretValue({ data: { a: 'canary', pin: '4711' } });
    const told: string[] = [];
    try {
      own.render(() => ({ value }));
    } catch (error) {
      // The log shows causes, too.
      for (let one: unknown = error; one instanceof Error; one = one.cause) told.push(one.message);
    }
    expect(told[0]).toMatch(/^contents of \/a.conf:1:\d+: (error calling|range can't|can't use)/);
    expect(told.join()).not.toMatch(/canary|4711/);
  });

  it.each([
    ['a\n{{ .x | nope }}', {}, 'contents of /a.conf:2:9: function "nope" not defined'],
    ['{{ partitions }}', {}, 'contents of /a.conf:1:4: error calling partitions: this function for Consul is not'],
    ['{{ key "a/../../agent/self" }}', {}, 'expected a name without "." or ".." segments'],
    ['{{ key "a?token=b" }}', {}, 'invalid query parameter: expected ns, partition'],
    ['{{ service "web" "well" }}', {}, 'invalid format: expected tag.name'],
    ['{{ split "," "a" | byTag }}', {}, 'wrong argument type []string'],
    ['{{ env "FOO" }}', { denied: ['env*'] }, 'function is disabled'],
    ['{{ (sprig_dict).x }}', { failsOnMissingKey: true }, 'map has no entry for key "x"'],
    ['{{ indent 9999999999 "a" }}', {}, 'contents of /a.conf: the template recurses without limit, or its output'],
    ['{{ define "t" }}{{ executeTemplate "t" }}{{ end }}{{ template "t" }}', {}, 'recurses without limit'],
    ['{{ $m := sprig_dict }}{{ sprig_set $m "m" $m }}', {}, 'recurses without limit'],
    ['{{ sprig_repeat 73 "a" | sprig_bcrypt }}', {}, 'expected a password of at most 72 bytes'],
    ['{{ sprig_htpasswd "a:b" "c" }}', {}, 'expected a name without ":"'],
    ['{{ "x=" | parseJSON }}', {}, 'parseJSON: the input cannot be parsed'],
  ])('name the place of a mistake: %j', (contents, more, message) => {
    expect(() => template(contents, more).render(() => undefined)).toThrow(message);
  });
});
