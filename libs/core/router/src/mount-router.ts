import { onceForEach } from '@coffer/kernel';
import { PathTable } from '@coffer/sdk';
import type { EngineType, NamespaceRef } from '@coffer/sdk';
import type { BodyForm, CorePathTraits, LiveMount, Route, Router } from '@coffer/core-api';

interface CompiledType {
  readonly table: PathTable<unknown>;
  /** Some path takes bodies in another form than most. */
  readonly unusual: boolean;
  readonly wantsCertificates: boolean;
}

/** Once a type, however many mounts it has. */
const compiled = onceForEach(({ paths }: EngineType): CompiledType => ({
  table: new PathTable(paths),
  unusual: paths.some((path) => formOf(path) !== 'parsed'),
  wantsCertificates: paths.some(({ clientCertificates }) => clientCertificates === true),
}));

function formOf(path: CorePathTraits | undefined): BodyForm {
  if (path?.streamedBody) return 'streamed';
  if (path?.rawBody) return 'raw';
  return path?.anyPatch ? 'any-patch' : 'parsed';
}

const NO_CAPTURES: Readonly<Record<string, string>> = Object.freeze(Object.create(null) as Record<string, string>);

/**
 * Finds mounts by their prefix: one map look-up a segment, since no mount lies within another. The key of a mount is
 * the pair of namespace id and prefix, never their concatenation (a namespace may be called like a mount).
 */
export class MountRouter implements Router {
  readonly #byNamespace = new Map<string, Map<string, LiveMount>>();
  readonly #byAccessor = new Map<string, LiveMount>();
  /** Of all prefixes that there ever were. */
  #longestPrefix = 0;
  /** Accessors of the mounts that look at the certificates of clients. Asked for each connection. */
  readonly #wantCertificates = new Set<string>();

  add(mount: LiveMount): void {
    const { entry, prefix } = mount;
    let prefixes = this.#byNamespace.get(entry.namespace.id);
    if (!prefixes) this.#byNamespace.set(entry.namespace.id, (prefixes = new Map<string, LiveMount>()));
    prefixes.set(prefix, mount);
    this.#longestPrefix = Math.max(this.#longestPrefix, prefix.length);
    this.#byAccessor.set(entry.accessor, mount);
    if (compiled(mount.type).wantsCertificates) this.#wantCertificates.add(entry.accessor);
    else this.#wantCertificates.delete(entry.accessor);
  }

  remove(mount: LiveMount): void {
    const { entry, prefix } = mount;
    const prefixes = this.#byNamespace.get(entry.namespace.id);
    if (prefixes?.get(prefix)?.entry.uuid === entry.uuid) prefixes.delete(prefix);
    if (prefixes?.size === 0) this.#byNamespace.delete(entry.namespace.id);
    const known = this.#byAccessor.get(entry.accessor);
    if (known?.prefix !== prefix || known.entry.namespace.id !== entry.namespace.id) return;
    this.#byAccessor.delete(entry.accessor);
    this.#wantCertificates.delete(entry.accessor);
  }

  mount(namespace: NamespaceRef, path: string): LiveMount | undefined {
    const prefixes = this.#byNamespace.get(namespace.id);
    if (!prefixes) return undefined;
    // Longer ones are not looked up: that would take quadratic time for a path of many slashes.
    for (
      let slash = path.indexOf('/');
      slash !== -1 && slash < this.#longestPrefix;
      slash = path.indexOf('/', slash + 1)
    ) {
      const found = prefixes.get(path.slice(0, slash + 1));
      if (found) return found;
    }
    return path.endsWith('/') ? undefined : prefixes.get(`${path}/`);
  }

  route(namespace: NamespaceRef, path: string): Route | undefined {
    const mount = this.mount(namespace, path);
    if (!mount) return undefined;
    const asked = path.slice(mount.prefix.length);
    const external = mount.type.external?.pathAt(mount.entry, asked);
    if (external) return { mount, spelledPath: path, relativePath: asked, path: external, captures: NO_CAPTURES };
    const match = compiled(mount.type).table.match(asked);
    if (!match) return { mount, spelledPath: path, relativePath: asked, captures: NO_CAPTURES };
    const { relativePath, captures, folded } = match;
    const spelledPath = relativePath === asked ? path : mount.prefix + relativePath;
    const route = { mount, spelledPath, relativePath, path: match.path, captures };
    return folded ? { ...route, folded } : route;
  }

  bodyForm(namespace: NamespaceRef, path: string): BodyForm {
    const mount = this.mount(namespace, path);
    if (!mount) return 'parsed';
    const { unusual, table } = compiled(mount.type);
    if (!unusual) return 'parsed';
    const asked = path.slice(mount.prefix.length);
    const isTrimmed = asked.endsWith('/') && mount.entry.tuning.trimsTrailingSlashes;
    return formOf(table.match(isTrimmed ? asked.slice(0, -1) : asked)?.path);
  }

  foldsNames(namespace: NamespaceRef, path: string): boolean {
    const mount = this.mount(namespace, path);
    return mount !== undefined && compiled(mount.type).table.foldsNames;
  }

  get wantsClientCertificates(): boolean {
    return this.#wantCertificates.size > 0;
  }

  byAccessor(accessor: string): LiveMount | undefined {
    return this.#byAccessor.get(accessor);
  }

  all({ id }: NamespaceRef): readonly LiveMount[] {
    return [...(this.#byNamespace.get(id)?.values() ?? [])];
  }
}
