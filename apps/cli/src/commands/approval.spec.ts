import { expect, it } from '@jest/globals';
import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { approvalCommands } from './approval.ts';
import { listText, reviewText } from './approval-text.ts';
import type { Review } from './approval-text.ts';

it.each([
  [true, ['a site is behind'], 'Success!'],
  [false, [], 'not recorded'],
  [undefined, [], 'Success!'],
])('reports an approval with counted=%s and the warnings %j', async (counted, warnings, expected) => {
  const send = ({ headers }: ApiRequest) =>
    Promise.resolve({ data: { approved: true, ...(headers?.['X-Coffer-Details'] && { counted }) }, warnings });
  const lines: string[] = [];
  const context = { client: { send }, args: ['a'], print: { line: (text: string) => lines.push(text) } };
  try {
    await approvalCommands.find(({ name }) => name === 'approval approve')?.run(context as unknown as CommandContext);
  } catch (error) {
    lines.push(String(error));
  }
  expect(lines).toEqual([expect.stringContaining(expected)]);
});

const REVIEW = {
  accessor: 'a',
  status: 'approved',
  request_operation: 'update',
  request_path: 'p',
  namespace_path: '',
  client_name: 'ann',
  reason: 'why',
  expire_time: 'noon',
  factors: [],
  approved_by: [],
  fields: [],
} as unknown as Review;

it('lists the state of a change after the released columns', () => {
  expect(
    listText([REVIEW, { ...REVIEW, outdated: true }])
      .split('\n')
      .slice(2)
      .map((line) => line.split(/ {2,}/)),
  ).toEqual([
    ['a', 'approved', 'update p', 'ann', 'why', 'Approved, not yet applied: ann must collect it by noon'],
    ['a', 'approved', 'update p', 'ann', 'why', 'Out of date'],
  ]);
});

it('lets no policy text hide or forge a line', () => {
  const text = '# a\r-b\u001b[1A\u202e\u2028\n-c';
  const shown = (diff: string | null) =>
    reviewText({ ...REVIEW, policy: { name: 'p', text, diff } }, false)
      .split('\n')
      .slice(-2);
  const first = String.raw`# a\u000d-b\u001b[1A\u202e\u2028`;
  expect(shown(`${'+#'.padEnd(80)}-deny`)[1]).toBe('+\\  -deny');
  expect(shown(null)).toEqual([`>${first}`, '>-c']);
  expect(shown(`+${text.replace('\n', '\n+')}\n`)).toEqual([`+${first}`, '+-c']);
});

it('prints the token that a request creates in place of the terms that it sent', () => {
  const token = {
    policies: ['default', 'prod'],
    identity_policies: [],
    delegated: true,
    type: 'service',
    orphan: true,
    renewable: false,
    ttl: 1800,
    max_ttl: 1800,
    period: 0,
    num_uses: 0,
    bound_cidrs: [],
  } as const;
  const sent = [
    { field: 'display_name', to: 'deploy' },
    { field: 'renewable', to: true },
    { field: 'ttl', to: '0s' },
  ];
  const text = reviewText({ ...REVIEW, token, field_changes: sent }, false).replaceAll(/ +/g, ' ');
  for (const line of ['Policies default, prod', 'TTL 30m', 'Renewable false', '"deploy"']) expect(text).toContain(line);
  expect(text).not.toMatch(/"0s"|renewable true/);
});
