import { askedNode } from './asked-node.fixture.ts';

const { ask, done, close } = await askedNode();
afterAll(close);

describe('the type of a mount', () => {
  it.each([
    ['mounts', 'generic', 'generic', 'kv'],
    ['mounts', 'openldap', 'openldap', 'ldap'],
    ['mounts', 'kv-v1', 'kv', undefined],
    ['mounts', 'kv-v2', 'kv', undefined],
    ['auth', 'aws-ec2', 'aws-ec2', 'aws'],
    ['auth', 'oidc', 'oidc', undefined],
  ])('sys/%s: %s reads back as %s', async (table, sent, type, canonical) => {
    await done(`sys/${table}/${sent}`, { type: sent });
    await done(`sys/${table}/${sent}/tune`, { description: 'tuned' });
    const mount = await done(`sys/${table}/${sent}`, {}, 'read');
    expect(mount).toMatchObject({ type, accessor: expect.stringContaining(`${type}_`) });
    const visible = (await done('sys/internal/ui/mounts', {}, 'read'))[table === 'auth' ? 'auth' : 'secret'];
    expect((visible as Record<string, { canonical_type?: string }>)[`${sent}/`]?.canonical_type).toBe(canonical);
  });

  it('generic keeps secrets that a search finds', async () => {
    await done('sys/mounts/apps', { type: 'generic' });
    await done('apps/ledger', { password: 'a' });
    expect(await done('apps/ledger', {}, 'read')).toEqual({ password: 'a' });
    expect(JSON.stringify(await done('sys/secrets/search', { text: 'ledger' }, 'read'))).toContain('ledger');
  });

  it("is in the catalog where it is in Vault's", async () => {
    expect((await ask('read', 'sys/plugins/catalog/secret/openldap')).status).toBe(200);
    expect((await ask('read', 'sys/plugins/catalog/secret/generic')).status).toBe(404);
  });
});
