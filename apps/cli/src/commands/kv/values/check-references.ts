import { ApiError, findMount } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import { checkReferences, isValidPath, isWithin, referencesIn } from '@coffer/secret-files';
import type { CheckedReference, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError } from '../../../command-error.ts';
import { projectEnvironments } from '../../../project/project-environments.ts';
import { isKvMount } from '../kv-mount.ts';
import { readOutline } from './inspect-secret.ts';
import type { Environment } from './read-environment.ts';
import type { StoredSecret } from './read-secret.ts';

type Keys = StoredSecret['keys'];

/** A failure is reported as a reference that could not be checked. Only KV is read, which issues no credentials. */
async function keysAt(context: CommandContext, path: string): Promise<Keys> {
  try {
    const mount = await findMount(context.probe, path);
    return isKvMount(mount) && !mount.hasUseLimit ? (await readOutline(context, { ...mount, path }))?.keys : undefined;
  } catch (error) {
    if (error instanceof ApiError || error instanceof CommandError) return undefined;
    throw error;
  }
}

/**
 * Returns a function that checks the references in some values of a secret of `to`.
 *
 * @param secrets those of `to`. A path may come again, with the keys that it is about to get
 */
export function referenceChecker(
  context: CommandContext,
  from: Environment,
  to: Environment,
  secrets: readonly Pick<StoredSecret, 'path' | 'keys'>[],
): (path: string, values: Values) => Promise<readonly CheckedReference[]> {
  const own = [...secrets, { path: '', keys: to.variables.map(([name]) => name) }];
  const known = [...own];
  const declared = to.isNamed ? [...(context.project?.environments.values() ?? [])].flatMap(({ paths }) => paths) : [];
  const others = [...from.roots.map(({ path }) => path), ...declared.map(withoutSlashes)].filter(
    (other) => !to.roots.some(({ path }) => isWithin(other, path)),
  );
  const has = (path: string | undefined, key: string): boolean | undefined => {
    const places = path === undefined ? own : known.filter((each) => each.path === path);
    return places.some(({ keys }) => keys?.includes(key)) || (places.every(({ keys }) => keys) ? false : undefined);
  };
  let ofProject: readonly string[] | undefined;
  return async (holder, values) => {
    const references = referencesIn(values);
    for (const { path } of references)
      if (path !== undefined && isValidPath(path) && !known.some((each) => each.path === path))
        known.push({ path, keys: await keysAt(context, path) });
    if (to.roots[0] && !to.roots[0].hasUseLimit && references.some(({ path }) => path))
      ofProject ??= await projectEnvironments(context.probe, to.roots[0]);
    return checkReferences(references, {
      path: holder,
      own: to.roots.map(({ path }) => path),
      others: others.concat(ofProject ?? []),
      has,
    });
  };
}
