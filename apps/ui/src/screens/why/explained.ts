import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { commandOf, curlOf, quoted } from '../../api/copies.ts';
import type { Copies } from '../../api/copies.ts';
import type { Requests } from '../../api/requests.ts';
import { namespace, signInNamespace, trimNamespace } from '../../api/namespace.ts';
import type { Data } from '@coffer/api-types';

export type Rule = Explained['rules'][number];

/** `sys/internal/explain`. */
export type Explained = Data<'POST sys/internal/explain'>;

export const OPERATIONS = ['read', 'write', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

type Operation = (typeof OPERATIONS)[number];

/** An address may name anything. */
export const operationOf = (text: string): Operation => OPERATIONS.find((each) => each === text) ?? 'read';

export interface Asked {
  readonly path: string;
  readonly operation: Operation;
  /** Of somebody else's session; '' for the own one. */
  readonly accessor: string;
  /** Of a session that the audit log describes, with commas between them; '' for none. */
  readonly policies: string;
  readonly entity: string;
}

function requestOf({ path, operation, accessor, policies, entity }: Asked): Requests['POST sys/internal/explain'] {
  if (accessor !== '') return { path, operation, accessor };
  return policies === '' ? { path, operation } : { path, operation, policies: policies.split(','), entity_id: entity };
}

/** The question for other tools. The command knows sessions by their accessors alone. */
export function copiesOfQuestion(asked: Asked): Copies {
  const { path, operation, accessor, policies } = asked;
  const whose = accessor === '' ? [] : [`-accessor=${accessor}`];
  const command = commandOf('policy explain', [`-operation=${operation}`, ...whose], path);
  return {
    ...(accessor === '' && policies !== '' ? {} : { 'Command line': command }),
    curl: `${curlOf('sys/internal/explain')} \\\n  -d ${quoted(JSON.stringify(requestOf(asked)))}`,
  };
}

/** The default policy grants a token its own explanation only in its own namespace. */
async function explain(asked: Asked, signal: AbortSignal): Promise<Explained> {
  const home = signInNamespace();
  if (asked.accessor !== '' || asked.policies !== '' || namespace() === home)
    return askData('POST sys/internal/explain', requestOf(asked), { signal });
  const path = asked.path.replace(/^\/+(v1\/+)?/, '');
  const request = requestOf({ ...asked, path: `${trimNamespace(namespace().slice(home.length))}/${path}` });
  const explained = await askData('POST sys/internal/explain', request, { signal, namespace: home });
  return { ...explained, path, policy_namespace: explained.policy_namespace ?? home };
}

export const useExplained = (asked: Asked): UseQueryResult<Explained> =>
  useQuery({
    queryKey: ['explained', asked],
    enabled: asked.path !== '',
    queryFn: ({ signal }) => explain(asked, signal),
  });
