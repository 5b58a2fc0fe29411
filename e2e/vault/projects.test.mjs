/** This build's project commands against Vault. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { must } from '../harness/cluster.mjs';
import { newUser } from '../harness/projects.mjs';
import { startCoffer } from '../harness/running-command.mjs';
import { skipWithout, startVault, vault } from './programs.mjs';

it('manages a project on Vault', { skip: skipWithout(vault) }, async (t) => {
  const server = await startVault();
  t.after(() => server.stop());
  async function run(line, expected = 0, { token } = server) {
    const env = { PATH: process.env.PATH, HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: token };
    const { code, stdout, stderr } = await startCoffer(line.split(' '), { cwd: server.folder, env }).ended;
    assert.equal(code, expected, `${line}: ${stderr}`);
    return stdout + stderr;
  }
  for (const type of ['userpass', 'oidc']) await must(server, 'POST', `sys/auth/${type}`, { type });
  assert.match(await run('project create -mount=kv -protect=prod shop', 2), /Nothing was changed. To protect/);
  assert.doesNotMatch(await run('secrets list'), /^kv\//m);
  await run('list identity/group/name', 2);
  await run('project create -mount=kv shop');
  assert.match(await run('project create shop'), /Nothing was changed/);
  await run('project add -role=owner shop userpass/Olga oidc/group/leads');
  const owner = await newUser(server, 'olga');
  const ann = await newUser(server, 'ann');
  await run('project add -role=developer shop userpass/ann oidc/group/leads', 0, owner);
  for (const caller of [server, owner])
    assert.match(await run('project show shop', 0, caller), /userpass\/ann +developer\noidc\/group\/leads +developer/);
  await run('write identity/group/name/project.shop.owner policies=other', 2, owner);
  await run('kv put kv/shop/dev A=1', 0, ann);
  assert.match(await run('kv list kv/shop', 0, ann), /dev/);
  const { isHeld } = await ann.send({ method: 'POST', path: 'kv/data/shop/prod', body: { data: { A: '1' } } });
  assert.equal(isHeld, false);
  await run('project create -environments=qa shop');
  assert.match(await run('project list', 0, ann), /shop .* qa/);
  await run('project remove shop userpass/ann oidc/group/leads', 0, owner);
  await run('kv get kv/shop/dev', 2, ann);
  await run('project delete -yes shop');
  assert.doesNotMatch((await run('policy list')) + (await run('list identity/group/name')), /project/);
  assert.equal(await run('kv get -field=A kv/shop/dev'), '1');
});
