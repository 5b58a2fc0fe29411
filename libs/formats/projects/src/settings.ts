import { checksum } from './checksum.ts';
import { checkName, checkPath, groupIdPath, groupPath, invalid, projectNamesIn, settingsName } from './names.ts';
import { onCallEnvironments, sharedPathText } from './project.ts';
import type { Project, SharedPath } from './project.ts';
import { ProjectError, optionalRequest, read } from './request.ts';
import type { ProjectResponse, SendRequest } from './request.ts';

export type Metadata = Readonly<Record<string, string>>;

export interface Group {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly metadata: Metadata | null;
  readonly policies: readonly string[] | null;
  readonly member_entity_ids: readonly string[] | null;
  readonly member_group_ids: readonly string[] | null;
  readonly parent_group_ids: readonly string[] | null;
  readonly alias?: Partial<Alias>;
}

export interface Alias {
  readonly name: string;
  readonly mount_path?: string;
  readonly mount_type?: string;
}

/** Add one with a change that an older client must not undo. A project has the lowest that its settings need. */
const SETTINGS_VERSIONS: readonly string[] = ['1', '2', '3'];
/** A client that knows only earlier versions would open a protected environment to owners, approvers and shares. */
const PROTECTING_VERSION = '3';
/** Takes the place of the version while a project is deleted, so that older clients write nothing either. */
export const BEING_DELETED = 'deleting';
/** In stored settings of version 2, this may follow the environments of a project with on-call. */
const ON_CALL_MARK = '(upgrade this client)';
/** A group's metadata has up to 64 values of 512 characters. */
const VALUE_LENGTH_MAX = 512;
const ENVIRONMENTS_MAX = 32;
const ON_CALL_SECONDS_MAX = 24 * 3600;
const SYSTEM_PATHS = ['sys/', 'auth/', 'identity/', 'cubbyhole/'];

/** These keys are absent while they are empty. */
const isVersion2Key = (key: string): boolean =>
  key === 'on_call' || key === 'emergency_mfa' || key.startsWith('shared_');

function version2Metadata(project: Project): Metadata {
  const onCall = onCallEnvironments(project).map(({ name, onCallSeconds }) => `${name}=${String(onCallSeconds)}`);
  const entries = [
    ['on_call', onCall.join()] as const,
    ['emergency_mfa', project.emergencyMfa ?? ''] as const,
    ...project.environments.map(
      ({ name, shared = [] }) => [`shared_${name}`, shared.map((path) => `${path.mount}:${path.name}`).join()] as const,
    ),
  ];
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

/** The stored metadata with these settings and their checksum. Its other keys stay, such as those of connections. */
export function withSettings(stored: Metadata | undefined, project: Project): Metadata {
  const kept = Object.entries(stored ?? {}).filter(([key]) => !isVersion2Key(key));
  const metadata = { ...Object.fromEntries(kept), ...metadataOf(project) };
  return { ...metadata, checksum: settingsChecksum(metadata, project) };
}

export function metadataOf(project: Project): Metadata {
  const { mount, environments } = project;
  const newer = version2Metadata(project);
  const protectedNames = environments.filter(({ isProtected }) => isProtected).map(({ name }) => name);
  const unprotectedVersion = Object.keys(newer).length > 0 ? '2' : '1';
  return {
    coffer_project: protectedNames.length > 0 ? PROTECTING_VERSION : unprotectedVersion,
    mount,
    environments: environments.map(({ name }) => name).join(),
    protected: protectedNames.join(),
    ...Object.fromEntries(
      environments.map(({ name, credentials = [] }) => [`credentials_${name}`, credentials.join()]),
    ),
    ...newer,
  };
}

/** Tells manual edits. It covers the keys of `metadata` that hold the project's settings, in a fixed order. */
function settingsChecksum(metadata: Metadata, project: Project): string {
  const settings = Object.keys(metadataOf(project)).map((key) => [key, metadata[key] ?? ''] as const);
  return checksum(JSON.stringify(Object.fromEntries(settings)));
}

/**
 * The stored metadata with the version that earlier clients refuse to write. A manual edit stays visible.
 *
 * @throws ProjectError
 */
export function withProtectingVersion(name: string, stored: Metadata): Metadata {
  const project = projectOf(name, { metadata: stored });
  // Those clients already refuse a project that is being deleted, or that a newer release wrote.
  if (!project || project.state) return stored;
  const metadata = { ...stored, coffer_project: PROTECTING_VERSION };
  const isEdited = stored.checksum !== settingsChecksum(stored, project);
  return isEdited ? metadata : { ...metadata, checksum: settingsChecksum(metadata, project) };
}

/** The mark of a deletion has replaced the version, so the checksum of such settings tells nothing. */
export function isEditedManually({ project, metadata, isBeingDeleted }: StoredSettings): boolean {
  if (!project || !metadata || isBeingDeleted) return false;
  return metadata.checksum !== settingsChecksum(metadata, project);
}

function checkSharedPath(project: Project, path: SharedPath): void {
  const text = sharedPathText(path);
  checkPath('shared', text);
  if (!path.mount.endsWith('/') || SYSTEM_PATHS.some((prefix) => text.startsWith(prefix)))
    throw invalid('shared', text, 'must be below a KV version 2 mount');
  // One environment would open another, whatever its protection.
  if (`${text}/`.startsWith(`${project.mount}${project.name}/`))
    throw invalid('shared', text, 'is in the project itself. Move the secret out, or give the role reader');
}

function checkTemporaryAccess({ environments, emergencyMfa }: Project): void {
  for (const { name, onCallSeconds = 0 } of environments)
    if (!Number.isInteger(onCallSeconds) || onCallSeconds < 0 || onCallSeconds > ON_CALL_SECONDS_MAX)
      throw invalid('on-call', name, 'must have a duration from 1s to 24h');
  if (emergencyMfa !== undefined && !/^[\w.@-]+$/.test(emergencyMfa))
    throw invalid('emergency-mfa', emergencyMfa, 'must be the ID of an MFA method, or a name without spaces');
}

/** Everything that goes into a policy passes this check, also if it comes from the server. @throws ProjectError */
export function checkProject(project: Project): void {
  const { mount, environments } = project;
  checkName('project', project.name);
  checkPath('mount', mount.replace(/\/$/, ''));
  if (!mount.endsWith('/') || SYSTEM_PATHS.some((path) => mount.startsWith(path)))
    throw invalid('mount', mount, 'cannot be a KV mount');
  if (environments.length === 0 || environments.length > ENVIRONMENTS_MAX)
    throw new ProjectError('invalid', `environments: give 1 to ${String(ENVIRONMENTS_MAX)} names`);
  for (const { name } of environments) checkName('environments', name);
  for (const path of environments.flatMap(({ credentials = [] }) => credentials)) {
    checkPath('credentials', path);
    if ([mount, ...SYSTEM_PATHS].some((prefix) => path.startsWith(prefix)))
      throw invalid('credentials', path, 'must be in another secrets engine, such as database/creds/ROLE');
  }
  for (const path of environments.flatMap(({ shared = [] }) => shared)) checkSharedPath(project, path);
  checkTemporaryAccess(project);
  for (const [field, value] of Object.entries(metadataOf(project)))
    if (value.length > VALUE_LENGTH_MAX)
      throw new ProjectError('invalid', `${field}: longer than ${String(VALUE_LENGTH_MAX)} characters in total`);
}

function parseSharedPath(stored: string): SharedPath {
  const [mount = '', name = ''] = stored.split(':');
  return { mount, name };
}

function stateOf(version: string): Project['state'] {
  if (version === BEING_DELETED) return 'being-deleted';
  return SETTINGS_VERSIONS.includes(version) ? undefined : 'newer';
}

/** @returns undefined for a group that is not a project's @throws ProjectError */
export function projectOf(name: string, group: Pick<Group, 'metadata'> | undefined): Project | undefined {
  const metadata = group?.metadata;
  if (!metadata?.coffer_project) return undefined;
  const list = (key: string): readonly string[] => (metadata[key] ?? '').split(',').filter(Boolean);
  const onCall = new Map(list('on_call').map((pair) => [pair.split('=')[0], Number(pair.split('=')[1])]));
  const names = list('environments').filter((environment) => environment !== ON_CALL_MARK);
  const environments = names.map((environment) => ({
    name: environment,
    isProtected: list('protected').includes(environment),
    credentials: list(`credentials_${environment}`),
    shared: list(`shared_${environment}`).map(parseSharedPath),
    onCallSeconds: onCall.get(environment),
  }));
  const project = {
    name,
    mount: metadata.mount ?? '',
    environments,
    emergencyMfa: metadata.emergency_mfa || undefined,
    state: stateOf(metadata.coffer_project),
  };
  try {
    checkProject(project);
  } catch (error) {
    throw new ProjectError(
      'conflict',
      `The group ${settingsName(name)} has invalid metadata: ${(error as Error).message}`,
    );
  }
  return project;
}

export const isSameMetadata = (one: Metadata = {}, other: Metadata = {}): boolean =>
  Object.keys({ ...one, ...other }).every((key) => one[key] === other[key]);

/** The group with a project's settings, as a command needs it that writes them. */
export interface StoredSettings {
  readonly groupName: string;
  /** Where `found` was read. */
  readonly path: string;
  readonly found: ProjectResponse<Group>;
  readonly metadata: Metadata | undefined;
  /** Undefined if the group is missing, or is not a project's. */
  readonly project: Project | undefined;
  readonly isBeingDeleted: boolean;
}

/** It takes an administrator. @throws ProjectError */
export async function readSettings(send: SendRequest, name: string): Promise<StoredSettings> {
  checkName('project', name);
  const groupName = settingsName(name);
  const byName = await read<Group>(send, groupPath(groupName));
  const path = byName.data ? groupIdPath(byName.data) : groupPath(groupName);
  const found = byName.data ? await read<Group>(send, path) : byName;
  // The group was deleted between the two reads.
  if (byName.data && !found.data) return readSettings(send, name);
  const metadata = found.data?.metadata ?? undefined;
  const isBeingDeleted = metadata?.coffer_project === BEING_DELETED;
  return { groupName, path, found, metadata, project: projectOf(name, found.data), isBeingDeleted };
}

export const deletedMeanwhile = (name: string): string =>
  `Another command has deleted the project ${name}, or is deleting it.`;

export const newerRelease = (name: string): string => `A newer release wrote the project ${name}: upgrade this client.`;

/** A removal would miss the roles and objects that only that release knows. @throws ProjectError */
export function rejectNewer(project: Project | undefined): void {
  if (project?.state === 'newer') throw new ProjectError('conflict', newerRelease(project.name));
}

export const unfinishedDeletion = (name: string): string =>
  `The project ${name} is being deleted. If that has stopped, finish it with "project delete ${name}", ` +
  `or keep the project with "project create -force ${name}".`;

/** Every member may read it. @throws ProjectError, `missing` if there is no such project */
export async function readProject(send: SendRequest, name: string): Promise<Project> {
  checkName('project', name);
  const project = projectOf(name, (await read<Group>(send, groupPath(settingsName(name)))).data);
  if (!project) throw new ProjectError('missing', `There is no project ${name}.`);
  return project;
}

interface TokenPolicies extends Partial<Record<'policies' | 'identity_policies', readonly string[] | null>> {
  readonly external_namespace_policies?: Readonly<Record<string, readonly string[]>>;
}

/** The names of the caller's policies, also of their roles in any namespace below their login. @throws ProjectError */
export async function ownPolicies(send: SendRequest): Promise<readonly string[]> {
  const { data } = await read<TokenPolicies>(send, 'auth/token/lookup-self');
  const below = Object.values(data?.external_namespace_policies ?? {}).flat();
  return [...(data?.policies ?? []), ...(data?.identity_policies ?? []), ...below];
}

/** All projects for a caller who may list groups, and otherwise the caller's own. @throws ProjectError */
export async function listProjects(send: SendRequest, warn?: (warning: string) => void): Promise<readonly Project[]> {
  const groups = await optionalRequest<{ keys: string[] }>(send, { method: 'LIST', path: 'identity/group/name' });
  const objects = groups ? (groups.data?.keys ?? []) : await ownPolicies(send);
  const projects: Project[] = [];
  for (const name of projectNamesIn(objects)) {
    try {
      projects.push(await readProject(send, name));
    } catch (error) {
      if (!(error instanceof ProjectError) || !['missing', 'conflict', 'denied', 'held'].includes(error.kind))
        throw error;
      if (error.kind !== 'missing') warn?.(error.message);
    }
  }
  return projects;
}
