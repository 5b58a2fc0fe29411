import type { SizeLimits } from '@coffer/core-api';
import { assert, systemClock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import type { InmemBackend } from '@coffer/storage';
import { wholeNode, type Data } from './whole-node.fixture.ts';

interface Options {
  readonly token?: string;
  readonly operation?: Operation;
  readonly wrapTtlSeconds?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

interface Body {
  readonly data: Data;
  readonly auth: { readonly client_token: string; readonly metadata: Data };
  readonly wrap_info: { readonly token: string };
  readonly errors?: readonly string[];
}

type Ask = (path: string, data?: Data, options?: Options) => Promise<Body & { status: number; error: string }>;

interface LimitedNode {
  readonly ask: Ask;
  /** Throws unless the request succeeds. */
  readonly must: Ask;
  readonly newToken: (fields?: Data) => Promise<string>;
  readonly keys: (prefix: string) => Promise<string[]>;
  /** Replaces text in stored records, past all limits, as an older release could have stored it. */
  readonly rewrite: (prefix: string, from: string, to: string) => Promise<void>;
  readonly close: () => Promise<void>;
}

/** A whole node, for specs of what it may store. */
export async function limitedNode(backend: InmemBackend, sizeLimits: Partial<SizeLimits> = {}): Promise<LimitedNode> {
  const { node, rootToken, handle, close } = await wholeNode(backend, 1 << 24, systemClock, sizeLimits);
  const services = node.services();
  assert(services !== undefined, 'it is unsealed');
  const ask: Ask = async (path, data = {}, { token = rootToken, operation = 'update', ...more } = {}) => {
    const { status, body } = await handle({ namespace: ROOT_NAMESPACE, path, ...more }, token, operation, data);
    const text = body instanceof Uint8Array ? new TextDecoder().decode(body) : body;
    const parsed = JSON.parse((typeof text === 'string' && text) || '{}') as Body;
    return { ...parsed, status, error: parsed.errors?.join() ?? '' };
  };
  const must: Ask = async (path, ...rest) => {
    const response = await ask(path, ...rest);
    if (response.status >= 300) throw new Error(`${path}: ${String(response.status)} ${response.error}`);
    return response;
  };
  const keys = (prefix: string): Promise<string[]> => Promise.resolve(backend.keys({ from: prefix, to: `${prefix}~` }));
  return {
    ask,
    must,
    keys,
    close,
    newToken: async (fields) =>
      (await must('auth/token/create', { policies: ['default'], ...fields })).auth.client_token,
    rewrite: (prefix, from, to) =>
      services.transactor.run(async (tx) => {
        for (const key of await keys(prefix))
          tx.put(key, Buffer.from(new TextDecoder().decode(await tx.get(key)).replace(from, to)));
      }),
  };
}
