import { KeyedHash, usingThenWipe } from '@coffer/kernel';
import { RequestError, badRequest, confirmedMs, foldName, trustedMs } from '@coffer/sdk';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';
import { destroyedSecretIds, forgottenUpToMs, roleIds, roleKey, roles, secretIdAccessors, secretIds } from './role.ts';
import type { Role, SecretId } from './role.ts';

/** The default maximum TTL, 32 days. Lowering a mount's maximum does not shorten the tokens that it has issued. */
const DESTROYED_KEPT_SECONDS_MIN = 32 * 86_400;

/** A secret id, and the name under which it is stored. */
export interface KnownSecretId {
  readonly name: string;
  readonly secretId: SecretId;
}

/** The name of a secret id of another server: HMAC-SHA-256, as Vault makes it. */
export const formerName = (hash: string): string => `former-${hash}`;

const formerHash = (key: string, text: string): string => formerName(new KeyedHash(Buffer.from(key)).hex(text));

/** A mount of the method: what its paths share. */
export class AppRole {
  readonly mount: MountContext;
  readonly #ids: KeyedHash;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.#ids = usingThenWipe(mount.derive('approle-ids', 32), (key) => new KeyedHash(key));
  }

  /** Role ids and secret ids are stored under their HMACs. */
  hash(kind: 'role-id' | 'secret-id', text: string): string {
    return this.#ids.hex(`${kind}\0${text}`);
  }

  /**
   * Where the owner of a role id is noted. Ids are found as they are written, but no two that fold alike are given out:
   * lockout and entities take them for one.
   */
  #ownerKey(roleId: string): string {
    return this.hash('role-id', foldName(roleId));
  }

  /** @throws RequestError 404 */
  async knownRole(view: ReadableView, name: string): Promise<Role> {
    const role = await roles.get(view, roleKey(name));
    if (!role) throw new RequestError('not-found', `role "${name}" does not exist`);
    return role;
  }

  /** @throws RequestError for a role id of another role, and for a role that would let in whoever knows its id */
  async putRole(view: StorageView, role: Role, warn: (text: string) => void): Promise<void> {
    if (!role.bindSecretId && !role.secretIdBoundCidrs?.length && role.parameters.boundCidrs.length === 0)
      throw badRequest('at least one constraint should be enabled on the role');
    const owner = await roleIds.get(view, this.#ownerKey(role.roleId));
    if (owner !== undefined && owner !== roleKey(role.name)) {
      const isInUse = foldName((await roles.get(view, owner))?.roleId ?? '') === foldName(role.roleId);
      if (isInUse) throw badRequest('role_id already in use');
      warn(
        `role_id previously belonged to the role "${owner}": if that role has an entity, logins with this role inherit its policies and groups`,
      );
    }
    roleIds.put(view, this.#ownerKey(role.roleId), roleKey(role.name));
    const before = await roles.get(view, roleKey(role.name));
    const isReplaced = before !== undefined && before.roleId !== role.roleId;
    roles.put(view, roleKey(role.name), { ...role, hasReplacedRoleId: isReplaced || before?.hasReplacedRoleId });
  }

  /** By the id that it has now. */
  async roleById(view: ReadableView, roleId: string): Promise<Role | undefined> {
    const name = await roleIds.get(view, this.#ownerKey(roleId));
    const role = name === undefined ? undefined : await roles.get(view, name);
    return role?.roleId === roleId ? role : undefined;
  }

  /** @param atMs the time at which it must be valid; now if left out */
  async secretId(view: ReadableView, role: Role, text: string, atMs?: number): Promise<KnownSecretId | undefined> {
    const found = await this.#named(view, role, this.hash('secret-id', text), atMs);
    return (
      found ??
      (role.formerKey === undefined ? undefined : this.#named(view, role, formerHash(role.formerKey, text), atMs))
    );
  }

  /** By an accessor of this very role. */
  async byAccessor(
    view: ReadableView,
    role: Role,
    accessor: string,
    atMs?: number,
  ): Promise<KnownSecretId | undefined> {
    if (accessor.includes('/')) return undefined;
    const hash = await secretIdAccessors.get(view, `${role.secretIdSalt}/${accessor}`);
    return hash === undefined ? undefined : this.#named(view, role, hash, atMs);
  }

  async #named(view: ReadableView, role: Role, hash: string, atMs?: number): Promise<KnownSecretId | undefined> {
    const name = `${role.secretIdSalt}/${hash}`;
    const secretId = await secretIds.get(view, name);
    return secretId && !this.hasEnded(secretId, atMs) ? { name, secretId } : undefined;
  }

  hasEnded(secretId: SecretId, atMs = this.mount.clock.nowMs()): boolean {
    return secretId.expiresMs > 0 && secretId.expiresMs <= atMs;
  }

  /** @throws RequestError where it is registered already */
  async register(view: StorageView, role: Role, text: string, secretId: SecretId): Promise<void> {
    if (await this.secretId(view, role, text))
      throw badRequest('failed to store secret_id: SecretID is already registered');
    this.putSecretId(view, role, this.hash('secret-id', text), secretId);
  }

  putSecretId(view: StorageView, role: Role, hash: string, secretId: SecretId): void {
    secretIds.put(view, `${role.secretIdSalt}/${hash}`, secretId);
    secretIdAccessors.put(view, `${role.secretIdSalt}/${secretId.accessor}`, hash);
  }

  destroy(view: StorageView, name: string, secretId: SecretId): void {
    const salt = name.slice(0, name.indexOf('/'));
    secretIds.delete(view, name);
    secretIdAccessors.delete(view, `${salt}/${secretId.accessor}`);
  }

  /** Destroys a secret ID on request, which also stops the renewals of its tokens. */
  revoke(view: StorageView, { name, secretId }: KnownSecretId): void {
    this.destroy(view, name, secretId);
    const keptSeconds = Math.max(this.mount.system.maxLeaseTtlSeconds(), DESTROYED_KEPT_SECONDS_MIN);
    const destroyedMs = this.mount.clock.nowMs();
    const untilMs = destroyedMs + keptSeconds * 1000;
    destroyedSecretIds.put(view, secretId.accessor, { destroyedMs, untilMs });
  }

  /** A role with all its secret ids. */
  async deleteRole(view: StorageView, role: Role): Promise<void> {
    for (const hash of await secretIds.list(view, `${role.secretIdSalt}/`)) {
      const name = `${role.secretIdSalt}/${hash}`;
      const secretId = await secretIds.get(view, name);
      if (secretId) this.destroy(view, name, secretId);
    }
    roles.delete(view, roleKey(role.name));
  }

  /** Deletes secret ids that have ended, some at a time. */
  async tidy(): Promise<void> {
    const { view } = this.mount;
    for (const salt of await secretIds.list(view)) {
      const names = (await secretIds.list(view, salt)).map((hash) => salt + hash);
      for (let at = 0; at < names.length; at += 100) {
        this.mount.signal.throwIfAborted();
        await this.mount.transact(async (own) => {
          for (const name of names.slice(at, at + 100)) {
            const secretId = await secretIds.get(own, name);
            if (secretId && this.hasEnded(secretId, trustedMs(this.mount.clock))) this.destroy(own, name, secretId);
          }
        });
      }
    }
    await this.#forgetDestroyed();
  }

  async #forgetDestroyed(): Promise<void> {
    const { view, clock, signal } = this.mount;
    for (const accessor of await destroyedSecretIds.list(view)) {
      signal.throwIfAborted();
      const record = await destroyedSecretIds.get(view, accessor);
      if (!record || record.untilMs > confirmedMs(clock)) continue;
      await this.mount.transact(async (own) => {
        forgottenUpToMs.put(own, Math.max((await forgottenUpToMs.get(own)) ?? 0, record.destroyedMs));
        destroyedSecretIds.delete(own, accessor);
      });
    }
  }
}
