import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { wholeNode } from '../whole-node.fixture.ts';
import type { Data } from '../whole-node.fixture.ts';

export type Rules = Readonly<Record<string, string>>;

/** @param rules capabilities, separated by spaces, by path */
export const policyOf = (rules: Rules): string =>
  Object.entries(rules)
    .map(([path, granted]) => `path "${path}" { capabilities = ${JSON.stringify(granted.split(' '))} }`)
    .join('\n');

export type TestNode = Awaited<ReturnType<typeof testNode>>;

/** A whole node. Paths may begin with a namespace. */
export async function testNode() {
  const { node, handle, close, rootToken } = await wholeNode(new InmemBackend(), 1 << 22);
  let policies = 0;
  const send = async (operation: Operation, path: string, data: Data = {}, token = rootToken) => {
    const { status, body } = await handle(await node.namespaces.resolve('', path), token, operation, data);
    const parsed = (String(body).startsWith('{') ? JSON.parse(String(body)) : {}) as {
      data?: Data;
      auth?: Data;
      errors?: string[];
    };
    return { ...parsed, status, data: parsed.data ?? {} };
  };
  const write = async (path: string, data: Data = {}) => {
    const response = await send('update', path, data);
    if (response.status >= 300) throw new Error(`${path}: ${String(response.errors)}`);
    return response;
  };
  return {
    node,
    close,
    send,
    write,
    read: async (path: string) => (await send('read', path)).data,
    status: async (...request: Parameters<typeof send>) => (await send(...request)).status,
    async explain(token: string, operation: Operation, path: string) {
      const { accessor } = (await write('auth/token/lookup', { token })).data;
      return (await write('sys/internal/explain', { accessor, operation, path })).data;
    },
    async tokenWith(rules: Rules): Promise<string> {
      const name = `p${String(++policies)}`;
      await write(`sys/policies/acl/${name}`, { policy: policyOf(rules) });
      return String((await write('auth/token/create', { policies: [name] })).auth?.client_token);
    },
  };
}
