import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { ProjectError, environmentPath, groupPath, isName, projectOf, settingsName } from '@coffer/projects';
import { isWithin, stageOf } from '@coffer/secret-files';
import type { KvPath } from '../commands/kv/kv-mount.ts';
import { NEVER_HELD } from '../held-requests.ts';

/**
 * The paths of the environments of the project that a path is in; none if there is no project that the caller may read.
 *
 * @throws ApiError for any other failure
 */
export async function projectEnvironments(probe: ApiClient, { mount, path }: KvPath): Promise<readonly string[]> {
  const name = path.slice(mount.length).split('/')[0] ?? '';
  if (!isName(name)) return [];
  try {
    const group = await probe.send({ method: 'GET', path: groupPath(settingsName(name)), headers: NEVER_HELD });
    const project = projectOf(name, group?.data as Parameters<typeof projectOf>[1]);
    return project?.mount === mount ? project.environments.map((each) => environmentPath(project, each.name)) : [];
  } catch (error) {
    if (error instanceof ApiError && (error.status === 403 || error.isMissing)) return [];
    if (error instanceof ProjectError) return [];
    throw error;
  }
}

/** Whether a folder is the parent of environments, by its project or else by the names of its secrets. */
export async function containsEnvironments(
  probe: ApiClient,
  folder: KvPath,
  secrets: readonly string[],
): Promise<boolean> {
  const { mount, path } = folder;
  const names = secrets.flatMap((secret) => secret.slice(path.length).split('/'));
  const stages = new Set(names.flatMap((name) => stageOf(name) ?? []));
  const own = stageOf(path.split('/').at(-1) ?? '');
  const isLikely = own !== 'Production' && (stages.has('Production') || (stages.size > 1 && !own));
  // A project's folder is at the top of its mount.
  if (!isLikely && path.slice(mount.length).includes('/')) return false;
  const declared = await projectEnvironments(probe, folder);
  return declared.length > 0 ? !declared.some((environment) => isWithin(path, environment)) : isLikely;
}
