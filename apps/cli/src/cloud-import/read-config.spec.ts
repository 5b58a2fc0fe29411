import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfig } from './read-config.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-import-'));
const empty = join(folder, 'empty');
beforeAll(() => writeFileSync(empty, '\n'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(text: string): ReturnType<typeof readConfig> {
  const file = join(folder, 'import.hcl');
  writeFileSync(file, `source_aws { name = "s" }\ndestination_vault { name = "d", mount = "kv" }\n${text}`);
  return readConfig(file);
}

const mapping = (body: string, type = 'mapping'): string =>
  `${type} { name = "${type}", source = "s", destination = "d"\n${body} }\n`;
const transform = (from: string, to: string, type = 'regexp'): string =>
  `transform "${type}" { from = "${from}", to = "${to}" }\n`;

describe('the import configuration', () => {
  it.each([
    ['', 'mapping: required'],
    ['source_github {}', 'import.hcl:3:1: source_github: not supported'],
    ['source_gcp { name = "s" }', '"s" is defined twice'],
    ['source_gcp { name = "g", vault_mount_path = "gcp" }', 'vault_mount_path: not supported in source_gcp'],
    [`source_gcp { credentials_file = "${empty}" }`, /credentials_file: .* is empty/],
    [`source_gcp { credentials = "@${empty}.json" }`, 'credentials: ENOENT'],
    ['source_azure { name = "a" }', 'key_vault_uri: required'],
    ['source_aws { vault_role_name = "r" }', 'vault_mount_path: required'],
    ['source_aws { vault_mount_path = "m", credentials_profile = "p" }', 'cannot be combined'],
    ['destination_vault { mount = "../sys" }', 'mount: the path has'],
    ['destination_vault { mount = "m", address = "host" }', /address: .*expected http/],
    ['destination_vault { is_hcp_vault_cluster = "true" }', 'is_hcp_vault_cluster: not supported'],
    ['mapping { source = "x" }', 'source: "x" is not defined'],
    [mapping('filtre = "x"'), 'filtre: not supported in mapping'],
    [mapping('filter = "Secret.Value == x"'), /\d: filter: expected Secret.Name/],
    [mapping('filter = "Secret.Name matches `(`"'), 'filter: error parsing regexp'],
    [mapping('', 'mapping_metadata'), 'tags: required'],
    [mapping(transform('a', 'b', 'upper')), 'transform "upper": expected'],
    [mapping(transform('(?=a)', 'b')), 'from: error parsing regexp'],
    [mapping(transform('(a)', '$1_b')), 'to: $1_b is not a group'],
    [mapping(transform('(a)', '$2')), 'to: $2 is not a group'],
  ])('rejects bad input %#', (text, error) => {
    expect(() => read(text)).toThrow(error);
  });

  it.each([
    [transform('db(.*)', 'sql$1'), 'sql-a-b'],
    [transform('db-(?P<rest>.*)', '$rest/${1}_$$'), 'a-b/a-b_$'],
    [transform('(.*)', 'aws/$1'), 'aws/db-a-b'],
    [transform('^db-', '') + transform('-', '/'), 'a/b'],
    [transform('db-a-b', 'x-y', 'exact') + transform('-', '/'), 'x-y'],
    [transform('db', 'x', 'exact') + transform('-', '/'), 'db/a/b'],
  ])('renames with %j', (transforms, path) => {
    expect(read(mapping(transforms))[0]?.rename('db-a-b')).toBe(path);
  });

  it.each([
    ['mapping', 'filter = "Secret.Name matches `^d` and Secret.Tags.constructor is empty"'],
    ['mapping', 'filter = "Secret.Tags contains team"'],
    ['mapping', 'filter = "Secret.Tags.env == prod"'],
    ['mapping_regex', 'expression = "^d"'],
    ['mapping_metadata', 'tags = { "team" = "" }'],
    ['mapping_metadata', 'tags = { "env" = "prod" }'],
  ])('selects with %s %s', (type, body) => {
    const [rule] = read(mapping(body, type));
    expect(rule?.matches({ name: 'db', tags: { team: 'a', env: 'prod' } })).toBe(true);
    expect(rule?.matches({ name: 'old', tags: { env: 'test' } })).toBe(false);
  });

  it('orders mappings by priority, then by position', () => {
    const text =
      mapping('', 'mapping_passthrough') + mapping('') + mapping('expression = "a", priority = 1', 'mapping_regex');
    expect(read(text)).toMatchObject([{ name: 'mapping_regex' }, { name: 'mapping_passthrough' }, { name: 'mapping' }]);
  });
});
