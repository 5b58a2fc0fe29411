import { MountView, ReadOnlyMountView } from '@coffer/core-records';
import type { LiveMount, MountEntry, Router } from '@coffer/core-api';
import type { ParsingReader } from '@coffer/core-records';
import { withoutEndSlashes } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest, singleton } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';

/** A folder below `/.well-known/` (RFC 8615) that stands for one of a mount. */
interface Claim {
  readonly name: string;
  readonly accessor: string;
  readonly folder: string;
}

const PREFIX = 'core/';
const claims = singleton<readonly Claim[]>('well-known');

/** A claim is void once its mount is gone, or has left the root namespace. */
function holderOf(router: Router, { accessor }: Claim): LiveMount | undefined {
  const mount = router.byAccessor(accessor);
  return mount?.entry.namespace.id === ROOT_NAMESPACE.id ? mount : undefined;
}

/** See `SystemView.claimWellKnown`. @throws RequestError */
export async function claimWellKnown(
  router: Router,
  { accessor, namespace }: MountEntry,
  view: StorageView,
  places: ReadonlyMap<string, string>,
): Promise<void> {
  const own = [...places].map(([name, folder]) => ({ name, accessor, folder }));
  // A tenant would get the passwords that the devices of others send there.
  if (own[0] && namespace.id !== ROOT_NAMESPACE.id)
    throw badRequest(
      `/.well-known/${own[0].name} is shared by all namespaces: only a mount in the root namespace can serve it`,
    );
  const core = new MountView(MountView.storeOf(view), PREFIX);
  const others = ((await claims.get(core)) ?? []).filter((one) => one.accessor !== accessor && holderOf(router, one));
  const taken = others.find(({ name }) => places.has(name));
  if (taken)
    throw badRequest(`/.well-known/${taken.name} is already served by ${holderOf(router, taken)?.prefix ?? ''}`);
  claims.put(core, [...others, ...own]);
}

/** The claims that hold, without the slashes at their ends. */
export async function wellKnownLabels(
  router: Router,
  store: ParsingReader,
): Promise<readonly { readonly label: string; readonly mount: LiveMount; readonly prefix: string }[]> {
  return ((await claims.get(new ReadOnlyMountView(store, PREFIX))) ?? []).flatMap((claim) => {
    const mount = holderOf(router, claim);
    return mount ? [{ label: withoutEndSlashes(claim.name), mount, prefix: withoutEndSlashes(claim.folder) }] : [];
  });
}

/** @param path below `/.well-known/`. @returns the path of a mount in the root namespace that it stands for */
export async function wellKnownPath(router: Router, store: ParsingReader, path: string): Promise<string | undefined> {
  const name = path.slice(0, path.lastIndexOf('/') + 1);
  const claim = (await claims.get(new ReadOnlyMountView(store, PREFIX)))?.find((one) => one.name === name);
  const mount = claim && holderOf(router, claim);
  if (!mount) return undefined;
  const meant = mount.prefix + claim.folder + path.slice(name.length);
  // Clients of a standard take 404 for a part that is left out, and would take 403 for a wrong password.
  return mount.unavailable !== undefined || router.route(ROOT_NAMESPACE, meant)?.path ? meant : undefined;
}
