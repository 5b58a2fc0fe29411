import { whyDeletionMayGrant } from './lost-writes.ts';
import { parsePolicy } from './parse-policy.ts';

const rule = (path: string, capability: string, more = '') =>
  `path "${path}" {\ncapabilities = ["${capability}"]\n${more}\n}`;

describe('deleting a policy', () => {
  it.each([
    [false, rule('kv/a/*', 'read'), rule('kv/b/*', 'update')],
    [false, rule('kv/a/*', 'read'), rule('kv/a/*', 'update')],
    [false, rule('kv/a/*', 'read'), rule('kv/*', 'read')],
    [false, rule('kv/*', 'read'), rule('kv/a/*', 'update')],
    [true, rule('kv/a/*', 'read'), rule('kv/*', 'update')],
    [true, rule('kv/a', 'read'), rule('+/a', 'update')],
    [true, rule('kv/a/', 'read'), rule('kv/a', 'list')],
    [true, rule('kv/{{identity.entity.name}}/x', 'read'), rule('kv/ann/*', 'update')],
    [true, rule('kv/a', 'deny'), ''],
    [true, rule('kv/a', 'update', 'required_parameters = ["reason"]'), ''],
  ])('may grant access: %s, for %j beside %j', (mayGrant, own, other) => {
    const policy = parsePolicy('own', own);
    expect(whyDeletionMayGrant(policy, [policy, parsePolicy('other', other)]) !== undefined).toBe(mayGrant);
  });
});
