import { isVisible, permits } from '@coffer/core-authorizer';
import type { LiveMount, Principal } from '@coffer/core-api';
import type { NamespaceRef, Operation, SecretTree } from '@coffer/sdk';

const NO_DATA = Object.freeze({});

/** A mount that keeps secrets by path, with the caller's rights there. */
export interface Reach {
  readonly principal: Principal;
  readonly namespace: NamespaceRef;
  readonly mount: LiveMount;
  readonly tree: SecretTree;
}

/** Whether the caller may do something at once. What others have to approve it may not. */
export function allows(
  { principal, namespace, mount }: Reach,
  path: string,
  operation: Operation,
  data: Readonly<Record<string, unknown>> = NO_DATA,
): boolean {
  return permits({ principal }, { namespace, path: mount.prefix + path, operation, data });
}

export const folderOf = (name: string): string => name.slice(0, name.lastIndexOf('/') + 1);

/** Tells which secrets of a mount a caller may know of: those that it may list or read. */
export class Sight {
  readonly #reach: Reach;
  /** The last folder that was asked for: names come in their order. */
  #folder: string | undefined;
  #isListed = false;
  /** The last folder in which something may be seen. */
  #open = '';

  constructor(reach: Reach) {
    this.#reach = reach;
  }

  sees(name: string): boolean {
    return this.#lists(folderOf(name)) || this.reads(name);
  }

  /** Whether it may know more of a secret than that it is there. */
  reads(name: string): boolean {
    return this.#reach.tree.readPaths(name).some((path) => this.#may(path, 'read'));
  }

  #lists(folder: string): boolean {
    if (folder !== this.#folder) {
      this.#folder = folder;
      this.#isListed = this.#may(this.#reach.tree.listPath(folder), 'list');
    }
    return this.#isListed;
  }

  #may(path: string, operation: Operation): boolean {
    return allows(this.#reach, path, operation);
  }

  /** The outermost folder around a name in which nothing can be seen, if any: what is in it need not be read. */
  hides(name: string): string | undefined {
    for (let slash = name.indexOf('/'); slash !== -1; slash = name.indexOf('/', slash + 1)) {
      const folder = name.slice(0, slash + 1);
      if (!this.#open.startsWith(folder) && !this.#touches(folder)) return folder;
    }
    this.#open = folderOf(name);
    return undefined;
  }

  #touches(folder: string): boolean {
    const { principal, namespace, mount, tree } = this.#reach;
    return [tree.listPath(folder), ...tree.readPaths(folder)].some((path) =>
      isVisible(principal, namespace, mount.prefix + path),
    );
  }
}
