import { checksum } from '../checksum.ts';
import { deleteStep } from '../delete.ts';
import { checkEnvironment, checkName, groupPath, invalid, settingsName } from '../names.ts';
import { groupIdPath, nameTaken, writeStep } from '../objects.ts';
import { mergePlans } from '../plan.ts';
import type { Plan, Step } from '../plan.ts';
import type { Project } from '../project.ts';
import { ProjectError, read } from '../request.ts';
import type { SendRequest } from '../request.ts';
import { projectOf } from '../settings.ts';
import type { Group } from '../settings.ts';
import { planAuthMount } from './auth-mount.ts';
import type { MountOptions } from './auth-mount.ts';
import { admitsPullRequests, checkConnection, checkUrl, editedFields, roleFields, rolePath } from './connection.ts';
import type { Connection } from './connection.ts';
import { podTemplate, secretsAt, workflowJob } from './snippets.ts';
import { connectionsOf, findRoles, isProtected, metadataKey, rolePaths, roleWarnings } from './stored-connections.ts';
import type { FoundRole } from './stored-connections.ts';

export type ConnectionTarget = Pick<Connection, 'type' | 'name' | 'environment'> & Pick<MountOptions, 'authPath'>;

/** An existing connection keeps whatever the options do not name. */
export interface ConnectOptions
  extends ConnectionTarget, MountOptions, Pick<Connection, 'branch' | 'githubEnvironment'> {
  /** The caller's address of Coffer. Without `publicAddress`, jobs use it too, and pods use their injector's. */
  readonly address: string;
  readonly publicAddress?: string | undefined;
  readonly namespace?: string | undefined;
  readonly force?: boolean;
}

export interface ConnectionPlan extends Plan {
  readonly connection: Connection;
  /** YAML to paste. Its first line is a comment that says where. */
  readonly snippet: string;
}

interface Settings {
  readonly project: Project;
  readonly isCoffer: boolean;
  readonly matches: readonly FoundRole[];
  /** Sets or removes metadata. The write fails if an environment has been protected since the read. */
  readonly save: (changes: Record<string, string | undefined>) => readonly Step[];
}

async function readSettings(send: SendRequest, name: string, target: ConnectionTarget): Promise<Settings> {
  checkName('project', name);
  checkConnection(target);
  const { data: group } = await read<Group>(send, groupPath(settingsName(name)));
  const found = group && (await read<Group>(send, groupIdPath(group)));
  const project = projectOf(name, found?.data);
  if (!group || !found || !project) throw new ProjectError('missing', `There is no project ${name}.`);
  checkEnvironment('env', project, target.environment);
  const same = connectionsOf(project, found.data).filter(
    (each) => each.type === target.type && each.name === target.name && each.environment === target.environment,
  );
  const matches = (await findRoles(send, same)).filter(({ connection }, at) =>
    [undefined, connection.authPath, same[at]?.authPath].includes(target.authPath),
  );
  const before = found.data?.metadata ?? {};
  const save: Settings['save'] = (changes) =>
    Object.entries(changes).some(([key, value]) => before[key] !== value)
      ? [writeStep(`group ${group.name}`, groupIdPath(group), found, { metadata: { ...before, ...changes } })]
      : [];
  return { project, isCoffer: found.etag !== undefined, matches, save };
}

function planRole(project: Project, wanted: Connection, found: FoundRole, force = false): Partial<Plan> {
  const path = rolePath(wanted);
  const fields = roleFields(project, wanted);
  if (found.data && !editedFields(project, wanted, found.data)) return {};
  const edits = found.data && !force ? roleWarnings(project, found) : [];
  if (edits.length === 0) return { steps: [writeStep(path, path, { ...found, status: 200 }, fields)] };
  return editedFields(project, found.connection, fields) ? { conflicts: edits } : { warnings: edits };
}

async function instructions(
  send: SendRequest,
  { project, isCoffer }: Pick<Settings, 'project' | 'isCoffer'>,
  connection: Connection,
  options: ConnectOptions,
): Promise<Pick<ConnectionPlan, 'snippet' | 'warnings'>> {
  const { publicAddress, namespace } = options;
  const address = publicAddress ?? options.address;
  const warnings: string[] = [];
  if (/^(127\.[\d.]+|(.+\.)?localhost|\[::1?\]|0\.0\.0\.0)$/.test(new URL(address).hostname))
    warnings.push(
      `Other machines and pods cannot reach ${address}. Give their address of Coffer with -public-address.`,
    );
  if (admitsPullRequests(connection))
    warnings.push(
      `Every branch and pull request of ${connection.name} can read ${connection.environment}. To limit that, add -branch.`,
    );
  if (connection.githubEnvironment && !connection.branch)
    warnings.push('Any branch can name a GitHub environment: restrict its deployment branches, or add -branch.');
  if (connection.type === 'github')
    return { warnings, snippet: workflowJob(project, connection, { address, namespace, isCoffer }) };
  const path = `${project.name}/${connection.environment}`;
  const secrets = await secretsAt(send, project.mount, path);
  const unusable = secrets.find((each) => /[?\p{C}\p{Zl}\p{Zp}]/u.test(each));
  if (unusable) throw invalid('env', unusable, 'cannot be read by a template: rename that secret');
  if (secrets.length === 0) {
    secrets.push(`${project.mount}data/${path}`);
    warnings.push(`You can see no secret in ${project.mount}${path}. The pod starts only if that secret exists.`);
  }
  return { warnings, snippet: podTemplate(connection, secrets, publicAddress, namespace) };
}

/** Lets a repository or service account read an environment. @throws ProjectError */
export async function planConnection(
  send: SendRequest,
  projectName: string,
  options: ConnectOptions,
): Promise<ConnectionPlan> {
  const { type, name, environment, caCert, namespace } = options;
  const address = options.publicAddress ?? options.address;
  checkUrl('public-address', address);
  if (namespace?.includes('{{')) throw invalid('namespace', namespace, 'would be read as an expression');
  if (caCert?.includes('-----BEGIN CERTIFICATE-----') === false)
    throw new ProjectError('invalid', `${type}-ca-cert: expected a certificate in PEM`);
  const { project, isCoffer, matches, save } = await readSettings(send, projectName, options);
  const [found, second] = matches;
  if (second) throw invalid('auth-path', name, 'is connected through several auth mounts: choose one');
  const stored = found?.connection;
  const server = options.server?.replace(/\/$/, '') ?? stored?.server;
  const { authPath, isMounted, ...mount } = await planAuthMount(send, {
    ...options,
    server,
    authPath: stored?.authPath ?? options.authPath,
  });
  const githubEnvironment = options.githubEnvironment ?? stored?.githubEnvironment;
  const needsBranch = isProtected(project, environment) && admitsPullRequests({ type, githubEnvironment });
  const branch = options.branch ?? stored?.branch ?? (needsBranch ? 'main' : undefined);
  // The checksum keeps "a-b/c" and "a/b-c" apart.
  const suffix = `${name.toLowerCase().replaceAll(/\W/g, '-')}-${checksum(`${authPath} ${name}`)}`;
  const role = stored?.role ?? `${settingsName(project.name)}.${environment}.${suffix}`;
  const audience = stored?.audience ?? (type === 'github' ? address : 'vault');
  const connection = { type, name, environment, branch, githubEnvironment, server, authPath, role, audience };

  const current = found ?? {
    connection,
    ...(isMounted && (await read<Record<string, unknown>>(send, rolePath(connection)))),
  };
  const ofRole =
    !found && current.data ? nameTaken(`role ${role}`) : planRole(project, connection, current, options.force);
  const settings = { steps: save({ [metadataKey(connection)]: JSON.stringify(connection) }) };
  const { snippet, warnings } = await instructions(send, { project, isCoffer }, connection, options);
  // After an interruption, the settings list every role, and no restriction that a role lacks.
  const ordered = found ? [mount, ofRole, settings] : [settings, mount, ofRole];
  return { ...mergePlans([...ordered, { warnings }]), connection, snippet };
}

/** Keeps the auth mount, which others may use. @throws ProjectError */
export async function planDisconnection(
  send: SendRequest,
  projectName: string,
  target: ConnectionTarget,
): Promise<Plan> {
  const { matches, save } = await readSettings(send, projectName, target);
  if (matches.length === 0)
    return mergePlans([{ warnings: [`${target.name} is not connected to ${target.environment}.`] }]);
  const settings = save(Object.fromEntries(matches.map(({ connection }) => [metadataKey(connection), undefined])));
  const warnings = ['Tokens that were already issued stay valid until they expire, by default within an hour.'];
  return { steps: [...rolePaths(matches).map((path) => deleteStep(path, path)), ...settings], conflicts: [], warnings };
}
