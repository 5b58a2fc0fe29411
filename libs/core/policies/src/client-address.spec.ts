import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import { parsePolicy } from './parse-policy.ts';

const clock = { nowMs: () => 0 };

function aclOf(...texts: readonly string[]): CompiledAcl {
  const policies = texts.map((text, index) => {
    const name = `p${String(index)}`;
    return { name, namespaceId: 'root', namespacePath: '', rules: parsePolicy(name, text).rules };
  });
  return new CompiledAcl(policies, clock as never, { route: () => undefined, foldsNames: () => false });
}

const SENSITIVE = 'path "kv/sensitive/*" { capabilities = ["read"] allowed_client_cidrs = ["10.0.0.0/8", "::1"] }';

describe('a rule for some addresses', () => {
  const capabilities = (acl: CompiledAcl, address: string): readonly string[] =>
    acl.at(address).capabilities(ROOT_NAMESPACE, 'kv/sensitive/a');

  it('grants to them alone, and lets no wider rule take its place', () => {
    const acl = aclOf(SENSITIVE, 'path "kv/*" { capabilities = ["read", "list"] }');
    expect(capabilities(acl, '10.1.2.3')).toEqual(['read']);
    expect(capabilities(acl, '::ffff:10.1.2.3')).toEqual(['read']);
    expect(capabilities(acl, '::1')).toEqual(['read']);
    expect(capabilities(acl, '192.168.0.1')).toEqual(['deny']);
    expect(acl.at('192.168.0.1').capabilities(ROOT_NAMESPACE, 'kv/a')).toEqual(['list', 'read']);
  });

  it('grants nothing to who is somewhere that nobody knows', () => {
    expect(aclOf(SENSITIVE).capabilities(ROOT_NAMESPACE, 'kv/sensitive/a')).toEqual(['deny']);
    expect(capabilities(aclOf(SENSITIVE), 'nowhere')).toEqual(['deny']);
  });

  it('adds to what other policies grant at the same path, each to its own addresses', () => {
    const acl = aclOf(
      SENSITIVE,
      'path "kv/sensitive/*" { capabilities = ["update"] allowed_client_cidrs = "192.168.0.0/16" }',
      'path "kv/sensitive/*" { capabilities = ["list"] }',
    );
    expect(capabilities(acl, '10.1.2.3')).toEqual(['list', 'read']);
    expect(capabilities(acl, '192.168.0.1')).toEqual(['list', 'update']);
    expect(capabilities(acl, '172.16.0.1')).toEqual(['list']);
  });

  it('keeps its restrictions for everybody: nothing is lifted for who comes from elsewhere, and nothing added', () => {
    const approved = `control_group = { factor "one" { identity { group_names = ["chiefs"] } } }`;
    const group = aclOf(SENSITIVE.replace(/}$/, `${approved} }`), 'path "kv/sensitive/*" { capabilities = ["read"] }');
    const read = (acl: CompiledAcl, address: string, data = {}) =>
      acl.at(address).decide({ namespace: ROOT_NAMESPACE, path: 'kv/sensitive/a', operation: 'read', data });
    for (const address of ['10.1.2.3', '192.168.0.1'])
      expect(read(group, address)).toMatchObject({
        effect: 'conditional',
        controlGroup: { factors: [{ name: 'one' }] },
      });
    const own = 'path "kv/sensitive/*" { capabilities = ["read"] allowed_parameters = { "v" = ["1"] } }';
    const listing = aclOf(SENSITIVE.replace(/}$/, 'allowed_parameters = { "v" = ["2"] } }'), own);
    const may = (address: string) => ['1', '2', '3'].filter((v) => read(listing, address, { v }).effect === 'permit');
    expect([may('10.1.2.3'), may('192.168.0.1')]).toEqual([['1', '2'], ['1']]);
  });

  it('keeps one form of the rules for all addresses that they do not tell apart', () => {
    const acl = aclOf(SENSITIVE);
    expect(acl.at('10.1.2.3')).toBe(acl.at('10.3.2.1'));
    const plain = aclOf('path "a" { capabilities = ["read"] }');
    expect(plain.at('10.1.2.3')).toBe(plain);
  });
});
