import { checksum } from './checksum.ts';
import { connectionsOf, unboundConnections } from './connect/stored-connections.ts';
import { holdersOf } from './dependents.ts';
import { checkEnvironment, checkName, groupPath, invalid, settingsName } from './names.ts';
import { groupIdPath, nameTaken, planObjects, policyNames, writeStep } from './objects.ts';
import { mergePlans } from './plan.ts';
import type { Plan } from './plan.ts';
import { environmentPath } from './project.ts';
import type { Project } from './project.ts';
import { optionalRequest, read } from './request.ts';
import type { SendRequest } from './request.ts';
import { SETTINGS_VERSION, checkProject, metadataOf, projectOf } from './settings.ts';
import type { Group } from './settings.ts';

export const DEFAULT_MOUNT = 'secret/';
export const DEFAULT_ENVIRONMENTS: readonly string[] = ['dev', 'staging', 'prod'];

export interface CredentialsGrant {
  readonly environment: string;
  readonly path: string;
}

/** An existing project keeps whatever the options do not name. */
export interface ProjectOptions {
  readonly name: string;
  readonly mount?: string | undefined;
  /** New ones are appended. A list with all existing ones also sets the order. */
  readonly environments?: readonly string[] | undefined;
  readonly protect?: readonly string[];
  readonly unprotect?: readonly string[];
  readonly credentials?: readonly CredentialsGrant[];
  readonly removeCredentials?: readonly CredentialsGrant[];
  /** Overwrites manual edits, changes the mount, and accepts that others already hold a new policy's name. */
  readonly force?: boolean;
}

export interface ProjectPlan extends Plan {
  readonly project: Project;
  readonly exists?: boolean;
}

/** @throws ProjectError */
export function projectWith(stored: Project | undefined, options: ProjectOptions): Project {
  const { protect = [], unprotect = [], credentials = [], removeCredentials = [] } = options;
  const existing = stored?.environments.map(({ name }) => name) ?? [];
  const given = options.environments ?? (stored ? existing : DEFAULT_ENVIRONMENTS);
  const names = new Set(existing.every((name) => given.includes(name)) ? given : [...existing, ...given]);
  const environments = [...names].map((name) => {
    const before = stored?.environments.find((each) => each.name === name);
    const paths = new Set(before?.credentials);
    for (const { environment, path } of credentials) if (environment === name) paths.add(path);
    for (const { environment, path } of removeCredentials) if (environment === name) paths.delete(path);
    if (protect.includes(name) && unprotect.includes(name)) throw invalid('unprotect', name, 'is also in protect');
    const isProtected = protect.includes(name) || (before?.isProtected === true && !unprotect.includes(name));
    return { name, isProtected, credentials: [...paths] };
  });
  const mount = (options.mount ?? stored?.mount ?? DEFAULT_MOUNT).replace(/\/?$/, '/');
  const project = { name: options.name, mount, environments };
  checkProject(project);
  for (const name of protect) checkEnvironment('protect', project, name);
  for (const name of unprotect) checkEnvironment('unprotect', project, name);
  for (const grant of [...credentials, ...removeCredentials])
    checkEnvironment('credentials', project, grant.environment);
  return project;
}

/** @param mayEnable false if the mount should exist: a new one would have no secrets @throws ProjectError */
async function planMount(
  send: SendRequest,
  { name, mount, environments }: Project,
  mayEnable: boolean,
): Promise<Partial<Plan>> {
  type Mounts = Record<string, { type: string; options?: { version?: string } | null }>;
  const mounts = (await read<{ secret: Mounts }>(send, 'sys/internal/ui/mounts')).data?.secret ?? {};
  const warnings = environments
    .flatMap(({ credentials = [] }) => credentials)
    .filter((path) => !Object.keys(mounts).some((prefix) => path.startsWith(prefix)))
    .map((path) => `No secrets engine that you can see serves ${path}.`);
  const found = mounts[mount];
  if (found?.type === 'kv' && found.options?.version === '2') return { warnings };
  if (found) return { conflicts: [`The mount ${mount} is not KV version 2.`] };
  if (!mayEnable) {
    const remedy = `If it has moved, run "project create -mount=PATH -force ${name}". For an empty one, give -mount=${mount}.`;
    return { conflicts: [`The mount ${mount} is missing. ${remedy}`] };
  }
  const body = { type: 'kv', options: { version: '2' } };
  return { warnings, steps: [writeStep(`mount ${mount}`, `sys/mounts/${mount.slice(0, -1)}`, { status: 404 }, body)] };
}

async function existingSecrets(send: SendRequest, project: Project, stored?: Project): Promise<readonly string[]> {
  const known = stored?.mount === project.mount ? stored.environments.map(({ name }) => name) : [];
  const added = project.environments.filter(({ name }) => !known.includes(name));
  if (added.length === 0) return [];
  const path = `${project.mount}metadata/${project.name}`;
  const listed = await optionalRequest<{ keys: string[] }>(send, { method: 'LIST', path });
  if (!listed) return [`Could not check for secrets that already exist in ${project.mount}${project.name}.`];
  return added
    .filter(({ name }) => listed.data?.keys.some((key) => key === name || key === `${name}/`))
    .map(({ name }) => `${environmentPath(project, name)} already has secrets. The project's roles apply to them.`);
}

const checksumOf = (project: Project): string => checksum(JSON.stringify(metadataOf(project)));

/** Plans a new project, or changes to an existing one. @throws ProjectError */
export async function planProject(send: SendRequest, options: ProjectOptions): Promise<ProjectPlan> {
  checkName('project', options.name);
  const name = settingsName(options.name);
  const byName = await read<Group>(send, groupPath(name));
  const path = byName.data ? groupIdPath(byName.data) : groupPath(name);
  const found = byName.data ? await read<Group>(send, path) : byName;
  const stored = projectOf(options.name, found.data);
  const project = projectWith(stored, options);
  const before = found.data?.metadata ?? {};
  const blocked = (conflict: string): ProjectPlan => ({ project, steps: [], conflicts: [conflict], warnings: [] });
  if (stored && before.coffer_project !== SETTINGS_VERSION)
    return blocked(`A newer release wrote the project ${project.name}: upgrade this client.`);
  // Vault Community has no approvals. Only Coffer sends ETags, and they need no further rights.
  if (found.etag === undefined && project.environments.some(({ isProtected }) => isProtected))
    return blocked('To protect an environment, the server must be Coffer 0.5.0 or later.');

  const mount = await planMount(send, project, !stored || options.mount !== undefined);
  const objects = await planObjects(send, project, stored, options.force);
  const added = policyNames(project).filter((policy) => !stored || !policyNames(stored).includes(policy));
  const { holders, unknown } = await holdersOf(send, added);
  const risks = holders.map((text) => `${text} They get its access.`);
  if (stored && stored.mount !== project.mount) risks.push(`The project's secrets stay in ${stored.mount}.`);
  // Applying such an edit unasked could lift a protection.
  if (stored && before.checksum !== checksumOf(stored))
    risks.push(`The settings in the group ${name} were edited manually.`);
  const metadata = { ...before, ...metadataOf(project), checksum: checksumOf(project) };
  const isChanged = Object.entries(metadata).some(([key, value]) => before[key] !== value);
  const plan = mergePlans([
    found.data && !stored ? nameTaken(`group ${name}`) : {},
    { conflicts: unboundConnections(project, connectionsOf(project, found.data)) },
    mount,
    // The settings reserve the other names, so that the next run recognizes what an interrupted one wrote.
    { steps: isChanged ? [writeStep(`group ${name}`, path, found, { metadata })] : [] },
    objects,
    options.force ? { warnings: risks } : { conflicts: risks.map((text) => `${text} To accept that, use -force.`) },
    {
      warnings: [...unknown, ...((mount.steps ?? mount.conflicts) ? [] : await existingSecrets(send, project, stored))],
    },
  ]);
  return { ...plan, project, exists: stored !== undefined };
}
