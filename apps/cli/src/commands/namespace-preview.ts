import { ApiError } from '@coffer/api-client';
import type { ApiClient, ApiResponse } from '@coffer/api-client';
import type { Printer } from '../output/printer.ts';
import { orMissing } from './generic.ts';

interface Kind {
  readonly what: string;
  readonly path: string;
  /** Names that a namespace has by itself. */
  readonly always?: readonly string[];
  /** The path answers with an object, by name. */
  readonly isTable?: true;
}

const KINDS: readonly Kind[] = [
  { what: 'Child namespaces, which must be deleted first', path: 'sys/namespaces' },
  { what: 'Secrets engines', path: 'sys/mounts', always: ['cubbyhole/', 'identity/', 'sys/'], isTable: true },
  { what: 'Auth methods', path: 'sys/auth', always: ['token/'], isTable: true },
  { what: 'Policies', path: 'sys/policies/acl', always: ['default'] },
  { what: 'Entities', path: 'identity/entity/id' },
  { what: 'Groups', path: 'identity/group/id' },
  { what: 'Tokens', path: 'auth/token/accessors' },
];

/**
 * Prints what goes with a namespace. It asks for nothing but lists, which any server has.
 *
 * @param path of the namespace, ending with `/`
 */
export async function previewDeletion(client: ApiClient, path: string, print: Printer): Promise<void> {
  print.line(`Deleting ${path} removes:`);
  for (const kind of KINDS) print.line(`  ${kind.what}: ${await countOf(client, path, kind)}`);
}

async function countOf(client: ApiClient, namespace: string, kind: Kind): Promise<string> {
  const { path, always = [], isTable } = kind;
  const request = { method: 'GET', path: namespace + path, query: isTable ? {} : { list: 'true' } } as const;
  try {
    const answer = await orMissing(client.send(request));
    const names = namesIn(answer, isTable).filter((name) => !always.includes(name));
    return String(names.length);
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return 'unknown, since the token may not list them';
    throw error;
  }
}

function namesIn(answer: ApiResponse | undefined, isTable: true | undefined): readonly string[] {
  const { data } = answer ?? {};
  if (!data) return [];
  return isTable ? Object.keys(data) : ((data.keys as readonly string[] | undefined) ?? []);
}
