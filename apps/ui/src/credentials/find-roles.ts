import type { Access, Condition } from '../api/capabilities.ts';
import type { Mount } from '../api/mounts.ts';
import type { Listing } from '../engines/ask-declared.ts';
import { isPattern } from '../engines/granted-names.ts';
import { actionPath, roleKindsOf } from './role-kinds.ts';
import type { RoleAction, RoleKind } from './role-kinds.ts';

/** A role from which the token can request a credential. */
export interface Role {
  readonly mount: Pick<Mount, 'path' | 'type'>;
  readonly title: string;
  /** A pattern such as `app-*` where the roles cannot be listed. */
  readonly name: string;
  readonly actions: readonly (RoleAction & { readonly conditions: readonly Condition[] })[];
}

export interface FoundRoles {
  readonly roles: readonly Role[];
  /** A limit was reached, so there may be more. */
  readonly isPartial: boolean;
  /** The folders whose listing failed. */
  readonly failed: readonly string[];
}

export interface RoleSources {
  readonly access: (paths: readonly string[]) => Promise<Access>;
  readonly list: (folder: string, limit: number) => Promise<Listing>;
  /** The names and patterns that the token's policies have in these folders. */
  readonly named: (folders: readonly string[]) => readonly string[];
}

const LISTS_MAX = 12;
const LISTED_MAX = 100;
/** With up to three actions each, they fit into one request for capabilities. */
const CHECKED_MAX = 300;

function candidatesOf(
  { folder }: RoleKind,
  named: readonly string[],
  listed: readonly string[] | undefined,
): readonly string[] {
  if (folder === undefined) return named.filter((name) => name !== '*');
  const roles = listed?.filter((name) => !name.endsWith('/')) ?? [];
  // A policy may name a role that does not exist, which only a whole list shows.
  return roles.length === listed?.length && roles.length < LISTED_MAX ? roles : [...new Set([...named, ...roles])];
}

/** A role whose key type is not known keeps all actions. */
const forKeyType = (kind: RoleKind, type: unknown): RoleKind =>
  type === undefined ? kind : { ...kind, actions: kind.actions.filter(({ keyType }) => !keyType || keyType === type) };

/** Takes two requests for capabilities and at most 12 lists, however many mounts there are. @throws ApiError */
export async function findRoles(mounts: readonly Role['mount'][], sources: RoleSources): Promise<FoundRoles> {
  const kinds = mounts.flatMap((mount) =>
    roleKindsOf(mount.type).map((kind) => ({ mount, kind, folder: kind.folder && mount.path + kind.folder })),
  );
  const folders = kinds.flatMap(({ folder }) => folder ?? []).slice(0, CHECKED_MAX);
  const { mayAtOnce } = await sources.access(folders);
  const listable = folders.filter((folder) => mayAtOnce(folder, 'list'));
  const lists = await Promise.allSettled(
    listable.slice(0, LISTS_MAX).map((folder) => sources.list(folder, LISTED_MAX)),
  );
  const listed = new Map(
    lists.flatMap((list, at) => (list.status === 'fulfilled' ? [[listable[at], list.value] as const] : [])),
  );
  const candidates = kinds.flatMap(({ mount, kind, folder }) => {
    const named = sources.named(kind.actions.map(({ template }) => mount.path + template.replace(/\{.*/, '')));
    const list = listed.get(folder);
    return candidatesOf(kind, named, list && (list.keys ?? [])).map((name) => ({
      mount,
      kind: forKeyType(kind, list?.key_info?.[name]?.key_type),
      name,
      isNamed: named.includes(name),
    }));
  });
  // What a policy names is most likely the user's own.
  const rank = ({ name, isNamed }: (typeof candidates)[number]): number => (isPattern(name) ? 2 : isNamed ? 0 : 1);
  const checked = candidates.toSorted((a, b) => rank(a) - rank(b)).slice(0, CHECKED_MAX);
  const { may, requires } = await sources.access(
    checked.flatMap(({ mount, kind, name }) => kind.actions.map((action) => actionPath(mount.path, action, name))),
  );
  const roles = checked.map(({ mount, kind, name }) => ({
    mount,
    name,
    title: kind.title,
    actions: kind.actions.flatMap((action) => {
      const path = actionPath(mount.path, action, name);
      return may(path, action.capability) ? { ...action, conditions: requires(path, action.capability) } : [];
    }),
  }));
  return {
    roles: roles.filter(({ actions }) => actions.length > 0),
    isPartial:
      listable.length > LISTS_MAX ||
      candidates.length > CHECKED_MAX ||
      [...listed.values()].some(({ keys = [] }) => keys.length >= LISTED_MAX),
    failed: listable.filter((_, at) => lists[at]?.status === 'rejected'),
  };
}
