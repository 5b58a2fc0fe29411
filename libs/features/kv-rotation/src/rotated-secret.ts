import type { LiveMount } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { CurrentVersion, ReadableView, RotatableSecrets } from '@coffer/sdk';
import type { RotationDeps } from './deps.ts';
import type { Source } from './rotation.ts';

/** A secret in a mount whose type can rotate it. */
export class RotatedSecret {
  readonly mount: LiveMount;
  readonly name: string;
  readonly rotatable: RotatableSecrets;
  /** Below the mount: where its data is read and written. */
  readonly dataPath: string;

  private constructor(mount: LiveMount, name: string, rotatable: RotatableSecrets, dataPath: string) {
    this.mount = mount;
    this.name = name;
    this.rotatable = rotatable;
    this.dataPath = dataPath;
  }

  /** Undefined if the mount cannot rotate secrets. */
  static in(mount: LiveMount | undefined, name: string): RotatedSecret | undefined {
    const tree = mount?.type.secrets;
    if (!mount || !tree?.rotatable) return undefined;
    return new RotatedSecret(mount, name, tree.rotatable, tree.readPaths(name)[0]);
  }

  /** Loads its namespace. @throws RequestError `unavailable` if its mount is not loaded */
  static async of({ mounts, router }: Pick<RotationDeps, 'mounts' | 'router'>, source: Source): Promise<RotatedSecret> {
    await mounts.awaken(source.namespace);
    const secret = RotatedSecret.in(router.byAccessor(source.accessor), source.name);
    if (!secret) throw new RequestError('unavailable', 'the mount of the secret is unavailable');
    return secret;
  }

  /** Its mount and name, as the CLI takes them. */
  get path(): string {
    return this.mount.prefix + this.name;
  }

  /** The API path of its data, within the namespace. */
  get apiPath(): string {
    return this.mount.prefix + this.dataPath;
  }

  get source(): Source {
    const { namespace, accessor } = this.mount.entry;
    return { namespace, accessor, name: this.name };
  }

  /** Undefined if it is missing or deleted. @param view that of its mount */
  current(view: ReadableView = this.mount.context.view): Promise<CurrentVersion | undefined> {
    return this.rotatable.current(view, this.name, this.mount.context.clock.nowMs());
  }
}
