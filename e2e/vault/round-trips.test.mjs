/** Seeded values and names that Coffer's CLI and agent write and Vault's read, and the other way round. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { Agents } from '../harness/agents.mjs';
import { startDevServer } from '../harness/cluster.mjs';
import { coffer, testSeed } from '../harness/program.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const NUMBER_PARTS = [...'0117_.:+-eExob', '22', '0x', '0X', '0o', 'F', 'inf', 'y', 'No', '2001-01-01'];
const LINE_PARTS = ['\n', '\n', '\n', ' ', '  ', '---', '...', '#', 'a: b', '- ', 'word '.repeat(30), 'x'.repeat(1100)];
const TEXT_PARTS = [...LINE_PARTS, ...'\t\r\0\x85\xa0\u2028\ufeff"\'\\%@`|>&*!{}[],=~?:é😀', '<<', 'null'];
const NAME_PARTS = [...'aA  %?#+&;:@*"\\é😀', 'e\u0301', '%20', '%2F', '%zz', 'a.'];

const seed = testSeed(1);
const random = new SeededRandom(seed);
const texts = (count, parts, partsMax) =>
  Array.from({ length: count }, () =>
    Array.from({ length: random.between(1, partsMax) }, () => random.pick(parts)).join(''),
  );

describe(`round trips with seed ${seed}`, { skip: skipWithout(vault) }, () => {
  let server;
  let agents;
  let started = 0;
  before(async () => {
    server = await startDevServer();
    agents = await Agents.beside(server, environment());
  });
  after(async () => {
    await agents?.stop();
    await server?.stop();
  });

  const cli = (program, ...args) =>
    execFileSync(program, args, {
      env: environment({ VAULT_ADDR: server.url, VAULT_TOKEN: server.token }),
      encoding: 'utf8',
      maxBuffer: Infinity,
    });

  function start(program, template) {
    const name = `output-${started++}`;
    const config = `${agents.autoAuth(name)}
      template_config { static_secret_render_interval = "1s" exit_on_retry_failure = true }
      template { source = "${agents.write(`${name}.tpl`, template)}" destination = "${agents.at(name)}" }`;
    return { agent: agents.start([program, 'agent'], name, config), read: () => agents.read(name) };
  }

  async function render(program, template) {
    const { agent, read } = start(program, template);
    const text = await agents.until(agent, 'the output', read);
    await agent.end();
    return text;
  }

  const parsed = (yaml) => `parseYAML (file "${agents.write(`input-${started}`, yaml)}")`;

  for (const [title, writer, reader] of [
    ['Vault reads what Coffer writes', coffer, vault],
    ['Coffer reads what Vault writes', vault, coffer],
  ])
    it(`YAML: ${title}`, async () => {
      const drawn = [NUMBER_PARTS, LINE_PARTS, TEXT_PARTS].flatMap((parts) => texts(400, parts, 7));
      // Go indents after U+2028, which is a line end only in YAML 1.1. Coffer's parser keeps that indentation.
      const values = [
        ...drawn.filter((text) => writer === coffer || !text.includes('\u2028')),
        '---\nhost: db.example.com\n \nuser: application\n',
      ];
      await agents.api('POST', 'kv1/values', { values });
      const documents = [await render(writer, '{{ (secret "kv1/values").Data.values | toYAML }}')];
      if (writer === coffer) documents.push(cli(writer, 'kv', 'get', '-format=yaml', '-field=values', 'kv1/values'));
      for (const yaml of documents)
        assert.deepEqual(JSON.parse(await render(reader, `{{ ${parsed(yaml)} | toJSON }}`)), values);
    });

  it('YAML: both agents take the same scalars for numbers', async () => {
    const scalars = texts(2000, NUMBER_PARTS, 5).filter((text) => !/^-$|:$/.test(text));
    const yaml = scalars.map((text) => `- ["${text}"]\n- ${text}\n`).join('');
    const template = `{{ range ${parsed(yaml)} }}{{ . }} {{ eq (printf "%T" .) "string" }}\n{{ end }}`;
    assert.deepEqual((await render(coffer, template)).split('\n'), (await render(vault, template)).split('\n'));
  });

  it("paths: both CLIs read the secrets that Coffer's CLI wrote", () => {
    const names = ['app ', 'app', ...texts(4, NAME_PARTS, 5)];
    for (const name of names) cli(coffer, 'kv', 'put', `kv2/cli/${name}/`, `name=[${name}]`);
    for (const program of [vault, coffer])
      for (const name of names) assert.equal(cli(program, 'kv', 'get', '-field=name', `kv2/cli/${name}`), `[${name}]`);
  });

  it('paths: both agents read percent-encoded names', async () => {
    const names = ['my app', 'a?b', ...texts(60, NAME_PARTS, 5)];
    const paths = names.map((name, at) => `kv2/data/encoded/${at}/${encodeURIComponent(name)}`);
    for (const [at, path] of paths.entries()) await agents.api('POST', path, { data: { name: names[at] } });
    const template = paths.map((path) => `{{ with secret "${path}" }}{{ .Data.data.name }}{{ end }}`).join('\n');
    for (const program of [vault, coffer]) assert.deepEqual((await render(program, template)).split('\n'), names);
  });

  const eachIn = (folder) =>
    `{{ range secrets "kv2/metadata/${folder}/" }}{{ with secret (printf "kv2/data/${folder}/%s" .) }}` +
    '{{ .Data.data.name }}\n{{ end }}{{ end }}';

  it("paths: Coffer's agent reads each name that Vault's CLI lists", async () => {
    for (const name of ['a', 'a ', 'a%20', 'a?b', ...texts(60, NAME_PARTS, 3)])
      await agents.api('POST', `kv2/data/listed/${encodeURIComponent(name)}`, { data: { name } });
    const listed = JSON.parse(cli(vault, 'kv', 'list', '-format=json', 'kv2/listed'));
    assert.deepEqual((await render(coffer, eachIn('listed'))).split('\n'), [...listed, '']);
  });

  it('both agents take data/ in a listed path for a folder', async () => {
    for (const key of ['a/plain', 'data/b/nested']) await agents.api('POST', `kv2/data/${key}`, { data: { key } });
    const template = ['a', 'data/a', 'data/a/', 'data/b'].map((path) => `{{ secrets "kv2/${path}" }}`).join(' ');
    for (const program of [vault, coffer])
      assert.equal(await render(program, template), '[plain] [] [] [nested]', program);
  });

  it('both agents render an empty folder, and remove its last key', async () => {
    const running = [vault, coffer].map((program) => start(program, eachIn('keys')));
    const rendered = async (text) => {
      for (const { agent, read } of running) await agents.until(agent, `"${text}"`, () => read() === text);
    };
    await rendered('');
    await agents.api('POST', 'kv2/data/keys/ann', { data: { name: 'ann' } });
    await rendered('ann\n');
    await agents.api('DELETE', 'kv2/metadata/keys/ann');
    await rendered('');
  });
});
