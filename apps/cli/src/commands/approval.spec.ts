import { expect, it } from '@jest/globals';
import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { approvalCommands } from './approval.ts';

it.each([
  [true, ['a site is behind'], 'Success!'],
  [false, [], 'not recorded'],
  [undefined, [], 'Success!'],
  [undefined, ['from an older server'], 'not recorded'],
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
