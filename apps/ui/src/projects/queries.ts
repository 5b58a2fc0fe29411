import { queryOptions, useQuery } from '@tanstack/react-query';
import type { QueryClient, UseQueryResult } from '@tanstack/react-query';
import {
  ProjectError,
  groupPath,
  isName,
  isWarnedByPlan,
  optionalRequest,
  projectNamesIn,
  projectOf,
  read,
  roleName,
  rolesOf,
  settingsName,
} from '@coffer/projects';
import type { Project, ProjectRequest, SendRequest } from '@coffer/projects';
import { ApiError, Cancelled, detailOf } from '../api/api-error.ts';
import { callText } from '../api/call.ts';
import { namespace, signInNamespace } from '../api/namespace.ts';
import { ifMatch } from '../api/preconditions.ts';
import { accessTo } from '../secrets/access.ts';
import { useSession } from '../session/session.ts';
import type { Session } from '../session/session.ts';
import { inFormWords } from '../words/form-words.ts';

const CAPABILITIES = { GET: 'read', LIST: 'list', POST: 'update', DELETE: 'delete' } as const;
/** These need no rule of their own. */
const OPEN_PATHS = ['sys/internal/ui/mounts', 'sys/dependents'];
const STALE_MS = 30_000;

async function maySendAtOnce(client: QueryClient, { method, path }: ProjectRequest): Promise<boolean> {
  if (OPEN_PATHS.includes(path)) return true;
  const { may, mayAtOnce } = await accessTo(client, method === 'LIST' ? path.replace(/\/?$/, '/') : path);
  return mayAtOnce(CAPABILITIES[method]) && (!path.startsWith('sys/access/') || may('sudo'));
}

const sender =
  (client: QueryClient, signal?: AbortSignal): SendRequest =>
  async (request) => {
    const { method, path, body, isOptional = false } = request;
    // A denial would be in the audit log as if the user had tried it.
    if (isOptional && !(await maySendAtOnce(client, request))) return { status: 403, errors: ['permission denied'] };
    const query = method === 'LIST' ? { ...request.query, list: true } : request.query;
    let etag: string | undefined;
    try {
      const text = await callText(method === 'LIST' ? 'GET' : method, path, {
        body,
        isBackground: isOptional || signal !== undefined,
        reportsWarnings: isWarnedByPlan(request),
        onEtag: (received) => (etag = received),
        ...(query && { query }),
        ...(signal && { signal }),
        ...(request.ifMatch !== undefined && { headers: ifMatch(request.ifMatch) }),
      });
      const { data } = JSON.parse(text || '{}') as { data?: unknown };
      return { status: 200, etag, data };
    } catch (error) {
      // The UI has its own handling of closed dialogs, retries and unknown outcomes.
      if (!(error instanceof ApiError) || error instanceof Cancelled || error.isPassing || error.isUnknown) throw error;
      const errors = error.status === 404 ? [] : [error.message];
      const isChanged = detailOf(error, 'cas-mismatch') !== undefined;
      return { status: error.status, etag: error.etag, errors, isChanged };
    }
  };

/** Calls the library with this session. With a query's `signal`, it opens no dialog. @throws ApiError */
export async function callProjects<T>(
  client: QueryClient,
  run: (send: SendRequest) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  try {
    return await run(sender(client, signal));
  } catch (error) {
    throw error instanceof ProjectError ? new ApiError(400, inFormWords(error.message)) : error;
  }
}

const mayRead = (client: QueryClient, name: string): Promise<boolean> =>
  maySendAtOnce(client, { method: 'GET', path: groupPath(settingsName(name)) });

/** Null unless there is such a project, and the session may read it without approval or MFA. */
export const projectQuery = (name: string) =>
  queryOptions({
    queryKey: ['projects', 'settings', name],
    queryFn: async ({ client, signal }): Promise<Project | null> => {
      if (!isName(name) || !(await mayRead(client, name))) return null;
      const find = async (send: SendRequest): Promise<Project | undefined> =>
        projectOf(name, (await read<Parameters<typeof projectOf>[1]>(send, groupPath(settingsName(name)))).data);
      return (await callProjects(client, find, signal)) ?? null;
    },
    staleTime: STALE_MS,
  });

const policiesOf = (session: Session | null | undefined): readonly string[] => [
  ...(session?.policies ?? []),
  ...(session?.identity_policies ?? []),
];

/** The session's own projects, then the others that it may read. Only names, so that many cost no more requests. */
export function useProjectNames(): UseQueryResult<readonly string[]> {
  const session = useSession().data;
  const own = projectNamesIn([
    ...policiesOf(session),
    ...Object.values(session?.external_namespace_policies ?? {}).flat(),
  ]);
  return useQuery({
    queryKey: ['projects', 'names', own],
    queryFn: async ({ client, signal }): Promise<readonly string[]> => {
      const list = { method: 'LIST', path: 'identity/group/name' } as const;
      const groups = await optionalRequest<{ keys: string[] }>(sender(client, signal), list);
      const names = [...new Set([...own, ...projectNamesIn(groups?.data?.keys ?? [])])];
      const readable = await Promise.all(names.map((name) => mayRead(client, name)));
      return names.filter((_, at) => readable[at]);
    },
    staleTime: STALE_MS,
  });
}

/** The session's policy names apply only to the namespace of its token. */
export function useOwnRoles(project: Project | null | undefined): string {
  const policies = policiesOf(useSession().data);
  if (!project || namespace() !== signInNamespace()) return '';
  return rolesOf(project)
    .filter((role) => policies.includes(roleName(project.name, role)))
    .join(', ');
}
