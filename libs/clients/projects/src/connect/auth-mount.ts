import { provisional, writeStep } from '../plan.ts';
import type { Plan } from '../plan.ts';
import { ProjectError, optionalRequest, read } from '../request.ts';
import type { ProjectResponse, SendRequest } from '../request.ts';
import type { Connection } from './connection.ts';

export interface MountOptions extends Pick<Connection, 'type' | 'server'> {
  readonly authPath?: string | undefined;
  /** PEM, to verify `server`. */
  readonly caCert?: string | undefined;
  readonly reviewerToken?: string | undefined;
}

const GITHUB_ISSUER = 'https://token.actions.githubusercontent.com';
const IN_CLUSTER = 'https://kubernetes.default.svc';
/** It marks a mount that an interrupted run may have left without a configuration. */
const DESCRIPTION = 'Enabled by "coffer project connect"';

type Mounts = Record<string, { readonly type: string; readonly description: string }>;

export async function authMounts(
  send: SendRequest,
  type: Connection['type'],
): Promise<{ all: Mounts; paths: string[] }> {
  const all = (await read<Mounts>(send, 'sys/auth')).data ?? {};
  const types = type === 'github' ? ['jwt', 'oidc'] : [type];
  return {
    all,
    paths: Object.entries(all).flatMap(([path, each]) => (types.includes(each.type) ? path.slice(0, -1) : [])),
  };
}

/** Finds the mount that trusts the server, or plans one. It never changes a configuration. @throws ProjectError */
export async function planAuthMount(
  send: SendRequest,
  options: MountOptions,
): Promise<Partial<Plan> & { authPath: string; isMounted?: boolean }> {
  const { type, caCert, reviewerToken } = options;
  const isGithub = type === 'github';
  const server = options.server ?? (isGithub ? GITHUB_ISSUER : undefined);
  const { all, paths } = await authMounts(send, type);
  const trusted = new Map<string, string | undefined>();
  const configs = new Map<string, ProjectResponse>();
  for (const path of paths.filter((each) => each === (options.authPath ?? each))) {
    const found = await read<Record<string, string>>(send, `auth/${path}/config`);
    configs.set(path, found);
    const { data } = found;
    if (data)
      trusted.set(path, (data.bound_issuer || data.oidc_discovery_url || data.kubernetes_host)?.replace(/\/$/, ''));
  }
  const fitting = [...trusted.keys()].filter((path) => server === undefined || trusted.get(path) === server);
  if (fitting.length > 1) throw new ProjectError('invalid', `auth-path: choose one of ${fitting.join(', ')}`);
  const [authPath = options.authPath ?? (isGithub ? 'github-actions' : type)] = fitting;
  const config = `auth/${authPath}/config`;
  if (fitting.length > 0)
    return {
      authPath,
      isMounted: true,
      warnings: (caCert ?? reviewerToken) ? [`${config} exists, so the given CA or token is not used.`] : [],
    };
  const advice = `check -${isGithub ? 'github-issuer' : 'kubernetes-host'}, or choose another -auth-path`;
  const existing = all[`${authPath}/`];
  if (existing && (existing.description !== DESCRIPTION || trusted.has(authPath) || !paths.includes(authPath)))
    return {
      authPath,
      conflicts: [`auth/${authPath} is not configured for ${server ?? type}: ${advice}.`],
    };
  const mount = { type: isGithub ? 'jwt' : type, description: DESCRIPTION };
  // The server still tries to fetch the keys, and warns if it cannot.
  const body = isGithub
    ? { oidc_discovery_url: server, bound_issuer: server, oidc_discovery_ca_pem: caCert, skip_jwks_validation: true }
    : { kubernetes_host: server ?? IN_CLUSTER, kubernetes_ca_cert: caCert, token_reviewer_jwt: reviewerToken };
  const enable = writeStep(`auth method ${authPath}/`, `sys/auth/${authPath}`, { status: 404 }, mount);
  const configure = writeStep(config, config, configs.get(authPath) ?? { status: 404 }, body);
  const warnings = server
    ? []
    : [`Without -kubernetes-host, Coffer must run in the cluster. To change that, write ${config}.`];
  return {
    authPath,
    isMounted: existing !== undefined,
    warnings,
    // Only the paths of an enabled mount have ETags.
    steps: existing ? [configure] : [enable, provisional(configure)],
  };
}

/** A repository's entity is the same for all its jobs, so a role in a project would ignore their branch. */
export async function repositoryWarnings(
  send: SendRequest,
  members: readonly string[],
  connections: readonly Connection[],
): Promise<readonly string[]> {
  if (members.length === 0) return [];
  const mounts = (await optionalRequest<Mounts>(send, { method: 'GET', path: 'sys/auth' }))?.data ?? {};
  const paths = [
    ...connections.flatMap(({ type, authPath }) => (type === 'github' ? `${authPath}/` : [])),
    ...Object.keys(mounts).filter((path) => mounts[path]?.type === 'jwt' && mounts[path].description === DESCRIPTION),
  ];
  return [...new Set(members)]
    .filter((member) => paths.some((path) => member.startsWith(path)))
    .map(
      (member) =>
        `${member} is a repository, and its roles also reach its pull requests. Use "project connect" instead.`,
    );
}
