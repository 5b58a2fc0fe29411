import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { commandOf, curlOf, quoted } from '../../api/copies.ts';
import type { Copies } from '../../api/copies.ts';
import type { Requests } from '../../api/requests.ts';
import { namespace, pageUrl, signInNamespace, trimNamespace } from '../../api/namespace.ts';
import { PER_QUESTION } from '../../parts/use-ask.ts';
import type { Data } from '@coffer/api-types';

export type Rule = Explained['rules'][number];

/** `sys/internal/explain`. */
export type Explained = Data<'POST sys/internal/explain'>;

export const OPERATIONS = ['read', 'write', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

type Operation = (typeof OPERATIONS)[number];

/** An address may name anything. */
export const operationOf = (text: string): Operation => OPERATIONS.find((each) => each === text) ?? 'read';

/** A request, and whose it is. Members that do not apply are empty; if all of the last four are, it is one's own. */
export interface Asked {
  readonly path: string;
  readonly operation: Operation;
  /** A person, as any screen prints them. For a logged token, it only says who held that. */
  readonly name: string;
  /** Of somebody else's session. */
  readonly accessor: string;
  /** Of a token that the audit log describes, with commas between them. */
  readonly policies: string;
  /** The ID of that token's entity. */
  readonly entity: string;
}

export const isLogged = ({ policies, entity }: Asked): boolean => policies !== '' || entity !== '';

export const isOwn = (asked: Asked): boolean => asked.name === '' && asked.accessor === '' && !isLogged(asked);

/** The question as the page's address has it. Every link and submission goes through it, so none loses the person. */
export const searchOf = (asked: Asked): Partial<Asked> =>
  Object.fromEntries(Object.entries(asked).filter(([, value]) => value !== ''));

function requestOf(asked: Asked): Requests['POST sys/internal/explain'] {
  const { path, operation, name, accessor, policies, entity } = asked;
  if (accessor !== '') return { path, operation, accessor };
  if (isLogged(asked)) return { path, operation, policies: policies.split(',').filter(Boolean), entity_id: entity };
  return name === '' ? { path, operation } : { path, operation, name };
}

/** The question for other tools. The command cannot describe a logged token. */
export function copiesOfQuestion(asked: Asked): Copies {
  const request = requestOf(asked);
  const whose = (['name', 'accessor'] as const).flatMap((flag) => (request[flag] ? `-${flag}=${request[flag]}` : []));
  const command = commandOf('policy explain', [`-operation=${asked.operation}`, ...whose], asked.path);
  return {
    ...(request.policies ? {} : { 'Command line': command }),
    curl: `${curlOf('sys/internal/explain')} \\\n  -d ${quoted(JSON.stringify(request))}`,
  };
}

const withoutVersion = (path: string): string => path.replace(/^\/+(v1\/+)?/, '');

/** A path of the page's namespace, as the namespace of the sign-in names it. */
function pathFromHome(path: string): string {
  const below = trimNamespace(namespace().slice(signInNamespace().length));
  return below === '' ? path : `${below}/${withoutVersion(path)}`;
}

/** The address at which an administrator sees the verdict for the signed-in user, who has this name. */
export function sharedUrl({ path, operation }: Asked, name: string): string {
  const search = new URLSearchParams({ path: pathFromHome(path), operation, name });
  return `${location.origin}${pageUrl(signInNamespace(), 'why')}&${search.toString()}`;
}

/** The default policy grants a token its own explanation only in its own namespace. */
async function explain(asked: Asked, signal: AbortSignal): Promise<Explained> {
  const home = signInNamespace();
  if (!isOwn(asked) || namespace() === home) return askData('POST sys/internal/explain', requestOf(asked), { signal });
  const request = requestOf({ ...asked, path: pathFromHome(asked.path) });
  const explained = await askData('POST sys/internal/explain', request, { signal, namespace: home });
  return { ...explained, path: withoutVersion(asked.path), policy_namespace: explained.policy_namespace ?? home };
}

export const useExplained = (asked: Asked, enabled: boolean): UseQueryResult<Explained> =>
  useQuery({
    queryKey: ['explained', asked],
    enabled: enabled && asked.path !== '',
    queryFn: ({ signal }) => explain(asked, signal),
    ...PER_QUESTION,
  });
