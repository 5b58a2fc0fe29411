import { ROOT_NAMESPACE } from '@coffer/sdk';
import { isApproved } from '@coffer/core-authorizer';
import type { ControlGroup } from '@coffer/core-api';
import { CompiledAcl } from './compiled-acl.ts';
import { writeRule } from './write-rule.ts';
import { parsePolicy } from './parse-policy.ts';

const LEADS = `path "kv/a" {
  capabilities = ["create", "update", "read"]
  control_group = {
    ttl = "4h"
    factor "tech leads" {
      controlled_capabilities = ["write"]
      identity { group_names = ["managers", "leads"] approvals = 2 }
    }
    factor "super users" { identity { group_ids = ["g1"] } }
  }
}`;

const groupOf = (operation: 'read' | 'update', ...texts: readonly string[]): ControlGroup | undefined => {
  const policies = texts.map((text, index) => {
    const { name, rules } = parsePolicy(`p${String(index)}`, text);
    return { name, namespaceId: 'root', namespacePath: '', rules };
  });
  const acl = new CompiledAcl(policies, { nowMs: () => 0 } as never, {
    route: () => undefined,
    foldsNames: () => false,
  });
  const decision = acl.decide({ namespace: ROOT_NAMESPACE, path: 'kv/a', operation });
  return decision.effect === 'conditional' ? decision.controlGroup : undefined;
};

const given = (entityId: string, groupNames: readonly string[], groupIds: readonly string[] = []) => ({
  entityId,
  entityName: entityId,
  groupNames,
  groupIds,
});

describe('control_group', () => {
  it('asks for the factors of the operation', () => {
    expect(groupOf('read', LEADS)).toEqual({
      ttlSeconds: 14_400,
      factors: [{ name: 'super users', groupNames: [], groupIds: ['g1'], approvals: 1 }],
    });
    expect(groupOf('update', LEADS)?.factors.map(({ name }) => name)).toEqual(['tech leads', 'super users']);
  });

  it('says the same in JSON, and when it is written again', () => {
    const identity = { group_names: ['managers'], approvals: 1 };
    const body = { capabilities: ['read'], control_group: { factor: { one: { identity } } } };
    const json = JSON.stringify({ path: { 'kv/a': body } });
    expect(groupOf('read', json)?.factors).toEqual([
      { name: 'one', groupNames: ['managers'], groupIds: [], approvals: 1 },
    ]);
    const [rule] = parsePolicy('p', LEADS).rules;
    expect(rule && parsePolicy('p', writeRule(rule)).rules[0]?.controlGroup).toEqual(rule?.controlGroup);
  });

  it('is not lifted by another policy that grants the same path; two add up, within the shorter time', () => {
    expect(groupOf('read', LEADS, 'path "kv/a" { capabilities = ["read"] }')?.factors).toHaveLength(1);
    const other = 'factor "b" { identity { group_names = ["b"] } } ttl = "1h"';
    expect(groupOf('read', LEADS, `path "kv/a" { policy = "read" control_group = { ${other} } }`)).toMatchObject({
      ttlSeconds: 3600,
      factors: [{ name: 'super users' }, { name: 'b' }],
    });
  });

  it('wants as many people as each factor says; one may count for several', () => {
    const group = groupOf('update', LEADS) as ControlGroup;
    const [ann, bob] = [given('ann', ['leads'], ['g1']), given('bob', ['managers'])];
    expect([[], [ann], [bob], [ann, bob]].map((all) => isApproved(group, all))).toEqual([false, false, false, true]);
  });

  it.each([
    ['{}', 'control_group: expected factor "name" { … }'],
    ['{ factor "a" {} }', 'factor "a": expected identity { … }'],
    ['{ factor "a" { identity {} } }', 'factor "a": expected group_names or group_ids'],
    ['{ factor "a" { identity { group_names = ["b"] approvals = 0 } } }', 'approvals of 1 or more'],
    ['{ factor "a" { controlled_capabilities = ["list"] identity { group_names = ["b"] } } }', 'does not grant "list"'],
    ['{ limit = 5 }', 'invalid key "limit": expected factor or ttl'],
    ['{ ttl = "soon" factor "a" { identity { group_names = ["b"] } } }', 'ttl: expected a duration'],
    ['5', 'control_group: expected { … }'],
  ])('refuses %s', (text, message) => {
    const write = () => parsePolicy('p', `path "a" { capabilities = ["read"] control_group = ${text} }`);
    expect(write).toThrow(message);
    expect(write).toThrow(/policy:1:\d+/);
  });
});
