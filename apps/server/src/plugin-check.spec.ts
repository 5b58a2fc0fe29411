/* A check starts a program that the caller chooses, so it needs what registering that program needs. */
import { askedNode } from './asked-node.fixture.ts';

const { ask, tokenWith, close } = await askedNode();
afterAll(close);

it.each([
  ['"update", "sudo"', '"create", "update", "sudo"', 400],
  ['"update", "sudo"', '"create", "update"', 403],
  ['"update", "sudo"', '"read", "sudo"', 403],
  ['"update"', '"create", "update", "sudo"', 403],
])('with %s on the check and %s on the catalog, a short checksum gets %d', async (check, catalog, status) => {
  const token = await tokenWith(`
    path "sys/plugins/check/*" { capabilities = [${check}] }
    path "sys/plugins/catalog/*" { capabilities = [${catalog}] }`);
  const response = await ask('update', 'sys/plugins/check/secret/demo', { command: 'demo', sha256: 'ab' }, token);
  expect([response.status, response.errors]).toEqual([
    status,
    expect.stringMatching(status === 400 ? /sha256/ : /denied/),
  ]);
});
