import { policyOf, testNode } from './test-node.fixture.ts';
import type { Rules, TestNode } from './test-node.fixture.ts';
import { checkUpgrade } from './upgrade-check.ts';

let node: TestNode;
beforeEach(async () => {
  node = await testNode('0.3');
});
afterEach(() => node.close());

const check = (token?: string) =>
  checkUpgrade((method, path) => node.send(method === 'GET' ? 'read' : 'list', path, {}, token), '');
const found = async () => (await check()).objects.map(({ namespace, name, rule }) => `${namespace}${name}: ${rule}`);
const writePolicy = (name: string, rules: Rules, namespace = '') =>
  node.write(`${namespace}sys/policies/acl/${name}`, { policy: policyOf(rules) });

describe('the upgrade check', () => {
  it('finds nothing in policies whose meaning stays', async () => {
    await writePolicy('admin', { '*': 'create read update delete list sudo' });
    await writePolicy('app', { 'kv/app/*': 'read list', 'kv/hr/*': 'deny', 'sys/mounts/auth/token/tune': 'read' });
    expect(await check()).toMatchObject({
      compatibility: { enabled: true, reason: expect.stringContaining('0.3') as string },
      complete: true,
      objects: [],
      security_fixes: [],
      unknown: [],
    });
  });

  it('finds policies and roles in nested namespaces, until the remedies are applied', async () => {
    await node.write('sys/namespaces/a');
    await node.write('a/sys/namespaces/b');
    for (const type of ['ssh', 'pki']) await node.write(`a/b/sys/mounts/${type}`, { type });
    const store = async (isFixed: boolean) => {
      await node.write('a/b/ssh/roles/any', {
        key_type: 'ca',
        allow_user_certificates: true,
        allowed_users: '*',
        allow_empty_principals: isFixed,
      });
      await node.write('a/b/pki/roles/web', { allow_subdomains: true, allow_wildcard_certificates: !isFixed });
      await writePolicy(
        'team',
        { 'kv/*': 'read', 'kv/team/*': 'list', ...(isFixed && { 'kv/team/': 'list' }) },
        'a/b/',
      );
      await writePolicy('acme', { 'b/pki/acme/*': 'update', ...(isFixed && { 'b/pki/acme/mgmt/*': 'deny' }) }, 'a/');
      await writePolicy('ops', { 'sys/mounts/*': isFixed ? 'update sudo' : 'update' });
    };
    await store(false);
    expect((await found()).sort()).toEqual([
      'a/acme: new-paths',
      'a/b/pki/roles/web: pki-names',
      'a/b/ssh/roles/any: ssh-principals',
      'a/b/team: list-rules',
      'ops: sudo-paths',
    ]);
    await store(true);
    expect(await found()).toEqual([]);
  });

  it('finds policies that differ only together', async () => {
    await writePolicy('browse', { 'kv/*': 'list' });
    await writePolicy('team', { 'kv/team/*': 'read' });
    expect(await found()).toEqual(['browse + team: list-rules']);
  });

  it('finds differences behind templates and + segments', async () => {
    await writePolicy('home', { 'h/{{identity.entity.name}}/*': 'list', 'h/bob/private/*': 'read' });
    await writePolicy('dr', { '+/+/dr/primary/disable': 'update' });
    expect(await found()).toEqual(expect.arrayContaining(['dr: new-paths', 'home: list-rules']));
  });

  it('finds an issuer with name constraints', async () => {
    await node.write('sys/mounts/pki', { type: 'pki' });
    const root = { common_name: 'root', key_type: 'ec' };
    await node.write('pki/root/generate/internal', root);
    expect(await found()).toEqual([]);
    await node.write('pki/root/generate/internal', { ...root, permitted_dns_domains: 'example.com' });
    expect(await found()).toEqual([expect.stringMatching(/^pki\/issuer\/.*: pki-unusable-certificates$/)]);
  });

  it('reports what the token cannot read as unknown', async () => {
    await node.write('sys/mounts/ssh', { type: 'ssh' });
    const report = await check(await node.tokenWith({ 'sys/*': 'read list sudo', 'sys/compatibility': 'deny' }));
    expect(report).toMatchObject({
      compatibility: { enabled: null },
      complete: false,
      unknown: [{ path: 'sys/compatibility' }, { path: 'ssh/roles/' }],
    });
  });
});
