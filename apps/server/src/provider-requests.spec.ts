/** Requests of Terraform's provider that other clients rarely send. */
import { askedNode } from './asked-node.fixture.ts';

const { ask, done, tokenWith, close } = await askedNode();
afterAll(close);
await done('sys/auth/people', { type: 'userpass' });
await done('sys/namespaces/team');

describe('tune of a path inside a mount', () => {
  const OWN = 'sys/mounts/auth/people/tune';
  const INNER = 'sys/mounts/auth/people/config/tune';
  const inner = `path "${INNER}" { capabilities = ["read", "update"] }\n`;
  const approval = 'control_group = { factor "a" { identity { group_names = ["a"]\n approvals = 1 } } }';

  it('tunes the mount', async () => {
    const token = await tokenWith(`${inner} path "${OWN}" { capabilities = ["update"] }`);
    expect((await ask('update', INNER, { description: 'tuned' }, token)).status).toBe(204);
    expect(await done(OWN, {}, 'read')).toMatchObject({ description: 'tuned' });
    expect((await ask('read', INNER, {}, token)).status).toBe(403);
  });

  it.each([
    '',
    `path "${OWN}" { capabilities = ["update"]\n denied_parameters = { description = [] } }`,
    `path "${OWN}" { capabilities = ["update"]\n ${approval} }`,
    `path "${OWN}" { capabilities = ["update"] }\n path "${INNER}" { capabilities = ["sudo"] }`,
  ])("grants no more than the rule for the mount's own path: %j", async (own) => {
    expect((await ask('update', INNER, { description: 'no' }, await tokenWith(inner + own))).status).toBe(403);
  });
});

describe('a namespace', () => {
  it('has a control group configuration of its own', async () => {
    await done('team/sys/config/control-group', { max_ttl: '1h' });
    expect(await done('team/sys/config/control-group', {}, 'read')).toEqual({ max_ttl: '1h' });
    expect((await ask('read', 'sys/config/control-group')).status).toBe(404);
  });

  it("lists none of the root's plugin runtimes", async () => {
    await done('sys/plugins/runtimes/catalog/container/a');
    expect(await done('team/sys/plugins/runtimes/catalog', {}, 'read')).toEqual({ runtimes: [] });
  });
});
