import { systemClock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import { grantsEachWriteBelow } from './each-write.ts';
import { RandomPolicies, written } from './explain/random-policies.fixture.ts';
import { BARRED_ACL, ROOT_ACL } from './fixed-acls.ts';
import { JointAcl } from './joint-acl.ts';
import { parsePolicy } from './parse-policy.ts';
import { numbers } from './plain-rules.fixture.ts';
import { ANY_TEXT } from './reach.ts';
import { RuleTable } from './rule-table.ts';

function aclOf(text: string, foldsNames = false): CompiledAcl {
  const policy = { name: 'p', namespaceId: 'root', namespacePath: '', rules: parsePolicy('p', text).rules };
  return new CompiledAcl([policy], systemClock, { route: () => undefined, foldsNames: () => foldsNames }, '10.0.0.1');
}

const rule = (path: string, more = ''): string => `path "${path}" {\ncapabilities = ["create", "update"]\n${more}\n}\n`;
const only = (path: string, capability: string): string => `path "${path}" { capabilities = ["${capability}"] }\n`;
const grants = (text: string, folder = 'kv/data/'): boolean => aclOf(text).grantsEachWriteBelow(ROOT_NAMESPACE, folder);

describe('each write below a folder', () => {
  it.each([
    rule('kv/*'),
    rule('kv/data/*') + only('kv/metadata/*', 'list'),
    rule('+/data/*'),
    rule('kv/*') + rule('kv/data/a') + only('other/+/a', 'deny'),
  ])('is granted by %s', (text) => expect(grants(text)).toBe(true));

  it.each([
    rule('kv/data/'),
    rule('kv/data/+'),
    rule('kv/data/a*'),
    only('kv/*', 'update'),
    only('kv/*', 'create'),
    rule('kv/*') + only('kv/data/a/b', 'deny'),
    rule('kv/*') + only('kv/data/a*', 'read'),
    rule('kv/*') + only('kv/+/a', 'read'),
    rule('kv/*', 'denied_parameters = { a = [] }'),
    rule('kv/*', 'required_parameters = ["a"]'),
    rule('kv/*', 'min_wrapping_ttl = 1'),
    rule('kv/*', 'max_wrapping_ttl = 1'),
    rule('kv/*', 'expiration = "2001-01-01T00:00:00Z"'),
    rule('kv/*', 'control_group = { factor "a" { identity { group_names = ["a"]\napprovals = 1 } } }'),
    rule('kv/*') + rule('kv/*', 'allowed_client_cidrs = ["192.0.2.0/24"]\nrequired_parameters = ["a"]'),
  ])('is not granted by %s', (text) => expect(grants(text)).toBe(false));

  it('is not granted beside a deny whose path nobody can tell', () => {
    const [granting, denying] = parsePolicy('p', rule('kv/*') + only('other', 'deny')).rules;
    const rules = granting && denying ? [granting, { ...denying, reach: `kv/data/a${ANY_TEXT}` }] : [];
    const table = new RuleTable(rules.map((each) => ({ policy: { name: 'p', namespaceId: 'root' }, rule: each })));
    expect([table.find('kv/data/', false)?.denied, grantsEachWriteBelow(table, 'kv/data/')]).toEqual([false, false]);
  });

  it('is not granted where names fold, or one of joint rules does not', () => {
    expect(aclOf(rule('*'), true).grantsEachWriteBelow(ROOT_NAMESPACE, 'kv/')).toBe(false);
    expect(new JointAcl([ROOT_ACL, BARRED_ACL]).grantsEachWriteBelow(ROOT_NAMESPACE, 'kv/')).toBe(false);
    expect(new JointAcl([ROOT_ACL, aclOf(rule('*'))]).grantsEachWriteBelow(ROOT_NAMESPACE, 'kv/')).toBe(true);
  });

  it('is allowed by `decide`, for random policies', () => {
    const random = new RandomPolicies(numbers(20_261_226));
    const parts = ['a', 'b', 'ab', 'c'];
    let granted = 0;
    for (let world = 0; world < 4000; world++) {
      const others = [random.rule(), random.rule(), random.rule()].filter(({ path }) => !/\+a?\*/.test(path));
      const text = rule(random.pick(['*', 'a/*', '+/*', 'a*', '+/b/*'])) + others.map(written).join('\n');
      const [acl, folder] = [aclOf(text), random.path(parts, ['/'])];
      if (!acl.grantsEachWriteBelow(ROOT_NAMESPACE, folder)) continue;
      granted++;
      for (let count = 0; count < 20; count++) {
        const path = folder + random.path(parts, ['', 'a']);
        const operation = random.pick(['create', 'update'] as const);
        const { allowed, onlyAs } = acl.decide(ROOT_NAMESPACE, path, operation, random.request().parameters, undefined);
        if (!allowed || onlyAs) throw new Error(`${path} below ${folder} by\n${text}`);
      }
    }
    expect(granted).toBeGreaterThan(500);
  });
});
