/** The agent, from its start until it has logged in, rendered its templates and exited. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createMany } from '../data.mjs';
import { smallSecret } from './fixtures.mjs';

async function rendering(server, data, count) {
  await server.once(smallSecret);
  const output = server.pathOf('rendered');
  const templates = await createMany(count, async (index) => {
    const path = `kv/data/templated/${index}`;
    await server.write(path, { data: { password: data.word(index) } });
    const contents = `{{ with secret "${path}" }}{{ .Data.data.password }}{{ end }}`;
    return { contents, destination: join(output, `${index}.txt`) };
  });
  const method = { type: 'token_file', config: { token_file_path: server.writeFile('agent-token', server.token) } };
  const config = { exit_after_auth: true, auto_auth: { method: [method] }, template: templates };
  const configFile = server.writeFile('agent.json', JSON.stringify(config));
  return {
    before: () => rm(output, { recursive: true, force: true }),
    async run() {
      await server.command(['agent', `-config=${configFile}`]);
      for (const [index, { destination }] of templates.entries())
        assert.equal(readFileSync(destination, 'utf8'), data.word(index));
    },
  };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'agent-1-template',
    runs: 3,
    floor: 'floor-node-request',
    prepare: (server, data) => rendering(server, data, 1),
  },
  { name: 'agent-100-templates', runs: 5, prepare: (server, data) => rendering(server, data, data.size(100)) },
];
