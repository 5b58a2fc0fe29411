/* KV secrets outside of a project that the readers of an environment may read too. */
import { checkPath, groupPath, invalid, isName, settingsName } from './names.ts';
import { sharedPathText } from './project.ts';
import type { Project, SharedPath } from './project.ts';
import { optionalRequest, read, readMounts } from './request.ts';
import type { SendRequest } from './request.ts';
import type { Group } from './settings.ts';

/** @param path such as `secret/shared/stripe` @throws ProjectError unless it is below a KV version 2 mount */
export async function findSharedPath(send: SendRequest, path: string): Promise<SharedPath> {
  checkPath('shared', path);
  const mounts = await readMounts(send);
  const [mount, entry] = Object.entries(mounts).find(([prefix]) => path.startsWith(prefix)) ?? [];
  if (mount === undefined || entry?.type !== 'kv' || entry.options?.version !== '2')
    throw invalid('shared', path, 'must be a secret or folder below a KV version 2 mount that you can see');
  return { mount, name: path.slice(mount.length) };
}

/** The name of the project in whose folder a path is, if any. */
async function owningProject(send: SendRequest, { mount, name }: SharedPath): Promise<string | undefined> {
  const [folder = ''] = name.split('/');
  if (!isName(folder)) return undefined;
  const { data } = await read<Group>(send, groupPath(settingsName(folder)));
  return data?.metadata?.coffer_project && data.metadata.mount === mount ? folder : undefined;
}

/** Whether the caller reads both the secret and the folder of that name. */
async function mayRead(send: SendRequest, { mount, name }: SharedPath): Promise<boolean> {
  const paths = [`${mount}data/${name}`, `${mount}data/${name}/`];
  const sent = { method: 'POST', path: 'sys/capabilities-self', body: { paths } } as const;
  const capabilities = (await optionalRequest<Record<string, readonly string[]>>(send, sent))?.data ?? {};
  return paths.every((path) => capabilities[path]?.some((each) => each === 'read' || each === 'root'));
}

const sharedPathsOf = ({ environments }: Project): ReadonlyMap<string, SharedPath> =>
  new Map(
    environments.flatMap(({ name, shared = [] }) => shared.map((path) => [`${name}=${sharedPathText(path)}`, path])),
  );

/** Owners choose who reads a shared path, so a new one must be the caller's to give. @throws ProjectError */
export async function sharingRisks(send: SendRequest, project: Project, stored?: Project): Promise<readonly string[]> {
  const known = stored ? sharedPathsOf(stored) : new Map<string, SharedPath>();
  const risks: string[] = [];
  for (const [grant, path] of sharedPathsOf(project)) {
    if (known.has(grant)) continue;
    const effect = `the owners of ${project.name} could then let anybody read it.`;
    const owner = await owningProject(send, path);
    if (owner) risks.push(`${sharedPathText(path)} belongs to the project ${owner}, and ${effect}`);
    if (!(await mayRead(send, path))) risks.push(`You may not read ${sharedPathText(path)} yourself, and ${effect}`);
  }
  return risks;
}
