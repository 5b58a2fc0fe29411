import type { ServerConfig } from '@coffer/config';
import type { Clock } from '@coffer/kernel';
import { WARNING_HEADER } from '@coffer/kernel';
import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

export interface Asked {
  readonly status: number;
  /** From the header or the body. */
  readonly warning?: string | undefined;
  readonly data: Data;
  readonly errors: string;
}

/** A node of its own, asked by any token. */
export async function askedNode(clock?: Clock, kmsLibraries?: ServerConfig['kmsLibraries']) {
  const { node, handle, rootToken, close } = await wholeNode(
    new InmemBackend(),
    1 << 24,
    clock,
    undefined,
    kmsLibraries,
  );
  /** @param token '' for none; that of root if left out */
  const ask = async (operation: Operation, path: string, data: Data = {}, token = rootToken): Promise<Asked> => {
    const { status, body, headers } = await handle(await node.namespaces.resolve('', path), token, operation, data);
    const answer = (String(body).startsWith('{') ? JSON.parse(String(body)) : {}) as {
      readonly data?: Data;
      readonly auth?: Data;
      readonly errors?: readonly string[];
      readonly warnings?: readonly string[] | null;
    };
    return {
      status,
      data: answer.data ?? answer.auth ?? {},
      errors: (answer.errors ?? []).join('; '),
      warning: headers[WARNING_HEADER] ?? answer.warnings?.join(' | '),
    };
  };
  /** A request that has to go well. */
  const done = async (path: string, data: Data = {}, operation: Operation = 'update'): Promise<Data> => {
    const { status, errors, data: answered } = await ask(operation, path, data);
    if (status >= 300) throw new Error(`${operation} ${path}: ${String(status)} ${errors}`);
    return answered;
  };
  let policies = 0;
  /** @returns a token with these rules alone */
  const tokenWith = async (rules: string): Promise<string> => {
    const name = `rules-${String(policies++)}`;
    await done(`sys/policies/acl/${name}`, { policy: rules });
    const made = await done('auth/token/create', { policies: [name], no_default_policy: true });
    return String(made.client_token);
  };
  return { node, ask, done, tokenWith, close };
}
