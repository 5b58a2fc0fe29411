import { jest } from '@jest/globals';
import { generateKeyPairSync } from 'node:crypto';
import { definePath, field } from '@coffer/sdk';
import type { EngineType, FieldOptions, Response } from '@coffer/sdk';
import { probedNode } from './probed-node.fixture.ts';

/** A field for each option, and what handlers get of them. */
const fields = {
  plain: field.string('Has no options.'),
  newer: field.string('Newer.', { sinceFormat: 9 }),
  newer_value: field.string('Has a newer value.', { sinceFormat: { format: 9, value: /^new$/ } }),
  newer_member: field.map('Has a newer member.', { sinceFormat: { format: 9, member: 'new' } }),
  defaulted: field.string('Has a default.', { default: 'the default' }),
  required: field.string('Is shown as required.', { required: true }),
  page: field.int('Is of reads.', { inQuery: true }),
  state: field.string('Is of both.', { inQuery: 'too' }),
  depth: field.int('Is used by reads only.', { usedBy: ['read'] }),
  deprecated: field.string('Is old.', { deprecated: true }),
  idle: field.int('Does nothing.', { noEffect: 'there is no cache' }),
  barred: field.duration('Cannot work.', { rejected: 'nothing rotates' }),
  fence: field.string('Restricts, which its name does not say.', { protection: 'limit' }),
  newer_guard: field.string('Guards the write.', { sinceFormat: { format: 9, storesNothing: true } }),
  options: field.map('Holds options.', { knownOptions: { max_age: field.int('Restricts.') } }),
  secret: field.string('Is hashed.', { secret: true }),
  colour: field.string('Has values to choose from.', { allowedValues: ['red', 'blue'] }),
  renamed: field.string('Has an alias.', { aliases: ['alias'] }),
  older_plain: field.string('An older name.', { newerName: 'plain' }),
  plain_hash: field.string('Another form of it.', { newerName: 'plain', opaque: true }),
  beside: field.string('Can have the same effect.', { alsoLimitedBy: 'plain' }),
  inner: field.string('May lie in the map.', { alsoIn: 'config' }),
  config: field.map('A map.', { members: { member: field.commaStrings('Lies in the map.') } }),
  batch: field.any('Stands for several requests.', { batchOf: ['plain'] }),
  kind: field.string('Has two names for one thing.', { sameValues: [['batch', 'default-batch']] }),
  raw: field.string('May be encoded.', { mayBeBase64: true }),
  items: field.string('Has commas between its items.', { commaSeparated: true }),
  subject: field.string('Names a host or a user.', { spelling: 'host', mayNameUser: true }),
  folded: field.string('Has no case.', { spelling: 'folded' }),
  written: field.string('Has no case, and is shown as sent.', { spelling: 'folded', asWritten: true }),
  file: field.string('Is a JSON object.', { jsonText: true }),
  compared: field.string('Is never read as a key.', { onlyCompared: true }),
  api_token: field.string('Is named like a token.'),
  few: field.strings('Has few items.', { itemsMax: 2 }),
  until: field.time('May be empty.', { clearable: true }),
  since: field.time('May not be empty.'),
  shown: field.string('Has a label.', { display: { name: 'A label', group: 'A group' } }),
};

const type: EngineType<null> = {
  help: { synopsis: 'Answers with its fields.', description: '' },
  paths: [
    definePath('fields', {
      fields,
      help: { synopsis: 'Answers with its fields.' },
      read: { summary: 'Read', handler: (_: null, data): Response => ({ data }) },
      update: { summary: 'Write', handler: (_: null, data): Response => ({ data }) },
    }),
    definePath('role', {
      fields: {
        ttl: field.duration('A TTL.', { defaultsToMount: true, overriddenBy: ['period'] }),
        max_ttl: field.duration('Has a default of its own.'),
        period: field.duration('Overrides the TTL.'),
      },
      help: { synopsis: 'Takes a TTL.' },
      read: { summary: 'Read', handler: (): undefined => undefined },
      update: { summary: 'Write', handler: (_: null, data): Response => ({ data }) },
    }),
    definePath('word/:name', {
      fields: { name: field.name('A word.', { word: true }) },
      help: { synopsis: 'Takes words.' },
      read: { summary: 'Read', handler: (_: null, data): Response => ({ data }) },
    }),
  ],
  create: () => null,
};

const node = await probedNode({ info: { kind: 'secret', names: ['probe'] }, type: type as unknown as EngineType });
afterAll(() => node.close());
await node.ask('POST', 'sys/mounts/probe', { type: 'probe' });

const write = async (data: object) => (await node.ask('POST', 'probe/fields', data)).data;

/** Which of some bodies a token may not send that is denied a parameter. */
async function refusedBy(denied: string, ...bodies: readonly object[]): Promise<readonly boolean[]> {
  const rules = `path "probe/*" { capabilities = ["update"] denied_parameters = { ${denied} } }`;
  const token = await node.tokenWith(rules);
  const statuses = [];
  for (const body of bodies) statuses.push((await node.ask('POST', 'probe/fields', body, { token })).status);
  return statuses.map((status) => status === 403);
}

interface ApiDocument {
  readonly paths: Record<string, { readonly get: { readonly parameters: readonly { readonly name: string }[] } }>;
  readonly components: { readonly schemas: Record<string, Schema> };
}

interface Schema {
  readonly required: unknown;
  readonly properties: Record<string, object>;
}

const document = async (): Promise<ApiDocument> =>
  (await node.ask('GET', 'sys/internal/specs/openapi')).body as unknown as ApiDocument;

/** The schema of the fields, as OpenAPI has it. */
const schema = async (): Promise<Schema> => (await document()).components.schemas.ProbeWriteFieldsRequest as Schema;

/** Each option is seen to do something. The compiler refuses one that has no probe. */
const PROBES: Readonly<Record<keyof FieldOptions<unknown>, () => Promise<void>>> = {
  async default() {
    expect(await write({})).toEqual({ defaulted: 'the default' });
  },
  async sinceFormat() {
    const { formats } = node.node;
    const upgrading = jest.spyOn(formats, 'isUpgrading', 'get').mockReturnValue(true);
    const required = jest.spyOn(formats, 'require');
    for (const newer of ['', 'x']) await write({ newer });
    for (const name of ['old', 'new']) await write({ newer_value: name });
    for (const name of ['old', 'new']) await write({ newer_member: { [name]: 'x' } });
    // This field stores nothing, so it needs the format only while a member does not support it.
    await write({ newer_guard: 'x' });
    const supported = jest.spyOn(formats, 'isSupported').mockReturnValue(false);
    await write({ newer_guard: 'x' });
    supported.mockRestore();
    upgrading.mockRestore();
    expect(required.mock.calls).toEqual([
      ['the field "newer"', 9],
      ['"new" in the field "newer_value"', 9],
      ['the field "newer_member.new"', 9],
      ['the field "newer_guard"', 9],
    ]);
  },
  async required() {
    expect((await schema()).required).toEqual(['required']);
  },
  async inQuery() {
    expect((await document()).paths['/probe/fields']?.get.parameters).toMatchObject([
      { name: 'page', in: 'query' },
      { name: 'state', in: 'query' },
    ]);
    expect((await schema()).properties).toHaveProperty('state');
    expect((await schema()).properties).not.toHaveProperty('page');
  },
  async usedBy() {
    expect((await node.ask('GET', 'probe/fields?depth=1')).body.warnings).toBeNull();
    expect((await node.ask('POST', 'probe/fields', { depth: 1 })).body.warnings).toEqual([
      'Endpoint ignored these parameters, which this operation does not use: [depth]',
    ]);
  },
  async deprecated() {
    const { help } = (await node.ask('GET', 'probe/fields?help=1')).body as { readonly help: string };
    expect(help.match(/\(DEPRECATED\) .*/g)).toEqual(['(DEPRECATED) Is old.']);
  },
  async noEffect() {
    const warningsOf = async (data: object) => (await node.ask('POST', 'probe/fields', data)).body.warnings;
    expect(await warningsOf({ idle: 5 })).toEqual(['"idle" has no effect: there is no cache']);
    expect(await warningsOf({ idle: 0 })).toBeNull();
  },
  async rejected() {
    const { status, body } = await node.ask('POST', 'probe/fields', { barred: '1h' });
    expect([status, body.errors]).toEqual([400, ['"barred" is not supported: nothing rotates']]);
    expect((await node.ask('POST', 'probe/fields', { barred: 0 })).status).toBe(200);
  },
  async protection() {
    const statusOf = async (query: string) => (await node.ask('POST', `probe/fields?${query}`, {})).status;
    expect([await statusOf('fence=x'), await statusOf('plain=x')]).toEqual([400, 200]);
  },
  async oneLine() {
    const sent = { api_token: 'a\r\n', secret: 'b\n' };
    expect((await node.ask('POST', 'probe/fields', sent)).body.data).toMatchObject({ api_token: 'a', secret: 'b\n' });
  },
  async defaultsToMount() {
    const statusOf = async (query: string) => (await node.ask('POST', `probe/role?${query}`, {})).status;
    expect([await statusOf('ttl=768h'), await statusOf('ttl=1s'), await statusOf('max_ttl=768h')]).toEqual([
      200, 400, 400,
    ]);
  },
  async overriddenBy() {
    const statusOf = async (period: number) => (await node.ask('POST', 'probe/role?ttl=768h', { period })).status;
    expect([await statusOf(0), await statusOf(60)]).toEqual([200, 400]);
  },
  async knownOptions() {
    expect((await node.ask('POST', 'probe/fields', { max_age: 5 })).body.errors).toEqual([
      'max_age must be sent in the map options; nothing was changed',
    ]);
  },
  async secret() {
    await node.ask('PUT', 'sys/audit/memory', { type: 'memory' });
    await node.ask('POST', 'sys/mounts/probe/tune', { audit_non_hmac_request_keys: ['plain', 'secret'] });
    await write({ plain: 'plain words', secret: 'secret words' });
    const lines = node.audit.lines.join();
    expect([lines.includes('plain words'), lines.includes('secret words')]).toEqual([true, false]);
  },
  async allowedValues() {
    expect((await schema()).properties.colour).toMatchObject({ enum: ['red', 'blue'] });
  },
  async aliases() {
    expect(await write({ alias: 'x' })).toMatchObject({ renamed: 'x' });
  },
  async newerName() {
    const bodies = [{ older_plain: 'x' }, { older_plain: 'y' }, { renamed: 'x' }];
    expect(await refusedBy('"plain" = ["x"]', ...bodies)).toEqual([true, false, false]);
  },
  async opaque() {
    expect(await refusedBy('"plain" = ["x"]', { plain_hash: 'y' }, { older_plain: 'y' })).toEqual([true, false]);
  },
  async alsoLimitedBy() {
    expect(await refusedBy('"plain" = ["x"]', { beside: 'x' }, { beside: 'y' })).toEqual([true, false]);
  },
  async alsoIn() {
    const bodies = [{ config: { inner: 'x' } }, { config: { plain: 'x' } }];
    expect(await refusedBy('"inner" = ["x"], "plain" = ["x"]', ...bodies)).toEqual([true, false]);
  },
  async members() {
    const bodies = [{ config: { member: 'x' } }, { config: { member: [], plain: 'x' } }];
    expect(await refusedBy('"member" = [], "plain" = []', ...bodies)).toEqual([true, false]);
  },
  async batchOf() {
    const bodies = [{ batch: [{ plain: 'y' }, { plain: 'x' }] }, { batch: [{ plain: 'y', kind: 'x' }] }];
    expect(await refusedBy('"plain" = ["x"], "kind" = ["x"]', ...bodies)).toEqual([true, false]);
  },
  async sameValues() {
    const denied = '"kind" = ["batch"], "plain" = ["batch"]';
    expect(await refusedBy(denied, { kind: 'default-batch' }, { plain: 'default-batch' })).toEqual([true, false]);
  },
  async commaSeparated() {
    const token = await node.tokenWith(
      'path "probe/*" { capabilities = ["update"] allowed_parameters = { "*" = ["a*"] } }',
    );
    const statusOf = async (body: object) => (await node.ask('POST', 'probe/fields', body, { token })).status;
    const statuses = [
      await statusOf({ items: 'a,b' }),
      await statusOf({ items: 'a,ab' }),
      await statusOf({ plain: 'a,b' }),
    ];
    expect(statuses).toEqual([403, 200, 200]);
  },
  async mayNameUser() {
    const token = await node.tokenWith(
      'path "probe/*" { capabilities = ["update"] allowed_parameters = { "subject" = ["a.b"] } }',
    );
    const statusOf = async (subject: string) => (await node.ask('POST', 'probe/fields', { subject }, { token })).status;
    expect([await statusOf('a.b'), await statusOf('A.B')]).toEqual([200, 403]);
  },
  async mayBeBase64() {
    expect(await refusedBy('"raw" = ["a"], "plain" = ["a"]', { raw: 'YQ' }, { plain: 'YQ' })).toEqual([true, false]);
  },
  async jsonText() {
    const { privateKey } = generateKeyPairSync('ed25519');
    const file = JSON.stringify({ key: privateKey.export({ type: 'pkcs8', format: 'pem' }) });
    expect(await write({ file })).toMatchObject({ file });
    expect((await node.ask('POST', 'probe/fields', { plain: file })).status).toBe(400);
    const odd = JSON.stringify({ key: '-----BEGIN PRIVATE KEY-----\n!\n-----END PRIVATE KEY-----' });
    expect((await node.ask('POST', 'probe/fields', { file: odd })).status).toBe(400);
  },
  async onlyCompared() {
    const compared = '-----BEGIN PRIVATE KEY-----\n!\n-----END PRIVATE KEY-----';
    expect(await write({ compared })).toMatchObject({ compared });
    expect((await node.ask('POST', 'probe/fields', { plain: compared })).status).toBe(400);
  },
  async itemsMax() {
    expect(await write({ few: ['a', 'b'] })).toMatchObject({ few: ['a', 'b'] });
    expect((await node.ask('POST', 'probe/fields', { few: ['a', 'b', 'c'] })).status).toBe(400);
  },
  async clearable() {
    expect(await write({ until: '' })).toMatchObject({ until: 0 });
    expect((await node.ask('POST', 'probe/fields', { since: '' })).status).toBe(400);
  },
  async spelling() {
    expect(await write({ folded: 'ANN', plain: 'ANN' })).toMatchObject({ folded: 'ann', plain: 'ANN' });
    expect(await refusedBy('"folded" = ["ann"], "plain" = ["ann"]', { folded: 'ANN' }, { plain: 'ANN' })).toEqual([
      true,
      false,
    ]);
  },
  async asWritten() {
    expect(await write({ written: 'ANN' })).toMatchObject({ written: 'ANN' });
    expect(await refusedBy('"written" = ["ann"]', { written: 'ANN' })).toEqual([true]);
  },
  async word() {
    expect((await node.ask('GET', 'probe/word/a-word')).data).toEqual({ name: 'a-word' });
    expect((await node.ask('GET', 'probe/word/no+word')).status).toBe(404);
  },
  async display() {
    expect((await schema()).properties.shown).toMatchObject({
      'x-vault-displayAttrs': { name: 'A label', group: 'A group' },
    });
  },
};

describe('the options of a field', () => {
  it.each(Object.entries(PROBES))('%s is kept', (_, run) => run());
});
