import { parsePolicy } from '../parse-policy.ts';
import { findGaps } from './gaps.ts';
import { nearGuards } from './near-guards.ts';

const held = (more = ''): string => `control_group { factor "f" { ${more} identity { group_names = ["g"] } } }`;
const MFA = 'mfa_methods = ["m"]';
const rule = (path: string, capabilities: string, more = ''): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))} ${more} }\n`;
const WIDE = rule('kv/data/*', 'read');
const PROD = rule('kv/data/prod/*', 'update', held());

async function gaps(text: string): Promise<readonly string[] | undefined> {
  const found = await findGaps([parsePolicy('p', text)], () => undefined, { nowMs: () => Date.UTC(2027, 0) } as never);
  return found?.map((gap) => `${String(gap.guard.line)}: ${gap.text}`);
}

it.each([
  ['approval', 'read', held()],
  ['MFA', 'read', MFA],
  ['the denial', 'deny', ''],
  ['the CIDR limit', 'read', 'allowed_client_cidrs = ["10.0.0.0/8"]'],
  ['wrapping', 'read', 'min_wrapping_ttl = 5'],
])('finds the path above a prefix without %s, until its remedy is followed', async (name, capabilities, more) => {
  const text = rule('kv/data/prod/*', capabilities, more) + WIDE;
  expect(await gaps(text)).toEqual([expect.stringContaining(`1: line 2 grants read without ${name} on the path`)]);
  expect(await gaps(text + rule('kv/data/prod', capabilities, more))).toEqual([]);
});

it.each([
  [
    'line 1 grants update, delete without approval: add',
    rule('a', 'patch update delete', held('controlled_capabilities = ["patch"]')),
  ],
  ['line 2 grants update without approval', PROD + rule('kv/data/prod/a', 'update', MFA)],
  ['update without MFA', rule('kv/data/+/prod', 'update', MFA) + rule('kv/data/shop/*', 'update')],
  ['update without MFA', rule('kv/+/prod', 'update', MFA) + rule('kv/delete/*', 'update')],
])('finds: %s', async (expected, text) => {
  expect(await gaps(text)).toEqual([expect.stringContaining(expected)]);
});

it.each([
  ['open reads', PROD + WIDE],
  ['held reads', rule('a', 'read update', held('controlled_capabilities = ["read"]'))],
  ['held deletes', rule('a', 'delete update', held('controlled_capabilities = ["delete"]'))],
  ['held destruction', rule('kv/destroy/*', 'update', held()) + rule('kv/data/*', 'update delete')],
  ['a deletion that the approval for writes covers', PROD + rule('kv/destroy/*', 'update')],
  ['a rule for the path itself', PROD + rule('kv/data/prod', 'update')],
  ['a denied mount', rule('kv/data/*', 'deny') + rule('*', 'read')],
  ['approvers', rule('*', 'update', held()) + rule('sys/control-group/authorize', 'update')],
  ['an expired rule', rule('kv/data/a/*', 'deny', 'expiration = "2001-01-01T00:00:00Z"') + WIDE],
])('accepts %s', async (_, text) => {
  expect(await gaps(text)).toEqual([]);
});

it('reports a policy as unchecked where comparing its rules would take quadratic time', async () => {
  expect(await gaps(rule('a/+', 'deny').repeat(230))).toBeUndefined();
});

it('combines only the policies that can bear on a protected path', () => {
  const near = ['*', 'kv/d*', 'kv/+/prod', 'kv/data/pr*', 'kv/data/prod', 'kv/destroy/prod/a'];
  const others = [...near, 'kv/data/dev/*', 'sys/*'].map((path) => parsePolicy(path, rule(path, 'update')));
  expect(nearGuards([parsePolicy('p', PROD), ...others]).map(({ name }) => name)).toEqual(['p', ...near]);
});
