import { defineCorePath } from '@coffer/core-define-part';
import { decodeUtf8, parseBase64, withoutEndSlashes } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError, badRequest, field, listResponse } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { coreContext, hasRootToken } from '@coffer/core-authorizer';

/** What not even this endpoint shows or changes: keys, and what guards them. */
const PROTECTED: readonly string[] = [
  'core/keyring',
  'core/seal',
  'core/derivation-key',
  'core/key-usage',
  'core/restored',
  'core/wrapping/jwt-key',
];
/** The key of the cluster's authority: it makes members. Root tokens may see it, whose holders can do that anyway. */
const FOR_ROOT = 'core/cluster/tls';

/** @throws RequestError */
function allowed(path: string, isRoot = false): string {
  const plain = withoutEndSlashes(path);
  if (plain === FOR_ROOT && isRoot) return plain;
  if (plain.split('/').includes('..')) throw badRequest('path cannot contain ".."');
  if ([...PROTECTED, FOR_ROOT].some((prefix) => plain === prefix || plain.startsWith(prefix))) {
    throw badRequest(`cannot access '${plain}'`);
  }
  return plain;
}

/** The store, as the caller of `sys/raw` has it. */
export interface RawStore {
  readonly isRoot: boolean;
  get(key: string): MaybePromise<Uint8Array | undefined>;
  list(prefix: string): MaybePromise<readonly string[]>;
  /** @param value undefined deletes the key */
  set(key: string, value: Uint8Array | undefined): MaybePromise<undefined>;
}

/** `sys/raw/…`: the store below all engines, for repairs; declared only where `raw_storage_endpoint` is on. */
export const rawPaths: readonly PathDeclaration<unknown>[] = [rawPath({ sudo: true }, storeOfRequest)];

/**
 * The same of a node in recovery mode, which knows no tokens and no policies.
 *
 * @param storeOf throws for a caller without the recovery token
 */
export function recoveryRawPath(storeOf: (context: RequestContext) => RawStore): PathDeclaration<unknown> {
  return rawPath({ unauthenticated: true, whileSealed: true }, storeOf);
}

function storeOfRequest(context: RequestContext): RawStore {
  const { transaction } = coreContext(context);
  return {
    isRoot: hasRootToken(context),
    get: (key) => transaction.get(key),
    list: (prefix) => transaction.list(prefix),
    set: (key, value) => {
      if (value) transaction.put(key, value);
      else transaction.delete(key);
      return undefined;
    },
  };
}

function rawPath(traits: object, storeOf: (context: RequestContext) => RawStore): PathDeclaration<unknown> {
  return defineCorePath('raw/:path*', {
    fields: {
      path: field.name('The storage key.'),
      value: field.string('The new value.', { secret: true, mayBeBase64: true }),
      encoding: field.string('Encoding of the value: "base64", or empty for UTF-8 text.', {
        default: '',
        usedBy: ['read', 'update'],
      }),
      compressed: field.bool('Whether to decompress a value that is read. No value is stored compressed.', {
        usedBy: ['read'],
      }),
      compression_type: field.string('How to compress a value that is written.', {
        allowedValues: ['', 'gzip', 'lz4', 'lzw', 'snappy'],
        noEffect: 'values are stored uncompressed, and read back the same',
      }),
    },
    work: 'key-use',
    help: { synopsis: 'Reads and writes storage entries directly.' },
    ...traits,
    read: {
      summary: 'Read a key',
      handler: async (_: unknown, fields, context): Promise<Response | undefined> => {
        const store = storeOf(context);
        const bytes = await store.get(allowed(fields.path, store.isRoot));
        return bytes && { data: { value: encode(bytes, fields.encoding) } };
      },
    },
    update: {
      summary: 'Write a key',
      handler: (_: unknown, fields, context): MaybePromise<undefined> => {
        const store = storeOf(context);
        const path = allowed(fields.path);
        if (path === '') throw badRequest('missing path');
        if (fields.value === undefined) throw badRequest('missing value');
        return store.set(path, decode(fields.value, fields.encoding));
      },
    },
    delete: {
      summary: 'Delete a key',
      handler: (_: unknown, { path }, context): MaybePromise<undefined> =>
        storeOf(context).set(allowed(path), undefined),
    },
    list: {
      summary: 'List the keys under a prefix',
      handler: async (_: unknown, { path }, context): Promise<Response | undefined> => {
        const store = storeOf(context);
        const folder = allowed(path);
        return listResponse(await store.list(folder === '' ? '' : `${folder}/`));
      },
    },
  });
}

function encode(bytes: Uint8Array, encoding: string): string {
  if (encoding === 'base64') return Buffer.from(bytes).toString('base64');
  if (encoding !== '') throw badRequest(`invalid encoding "${encoding}": must be "base64" or empty`);
  try {
    return decodeUtf8(bytes);
  } catch (cause) {
    throw new RequestError('bad-request', 'the value is not valid UTF-8: use encoding=base64', { cause });
  }
}

function decode(text: string, encoding: string): Uint8Array {
  if (encoding === '') return new TextEncoder().encode(text);
  if (encoding !== 'base64') throw badRequest(`invalid encoding "${encoding}": must be "base64" or empty`);
  const bytes = parseBase64(text, { padding: 'optional' });
  if (!bytes) throw badRequest('value is not base64');
  return new Uint8Array(bytes);
}
