import type { LiveMount, MountEntry, OwnedObject } from '@coffer/core-api';
import { isOwnedBy } from '@coffer/core-authorizer';
import { isWithin, prefixOf } from '@coffer/core-router';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { RotatedValues, SecretAccess, SecretRotations } from './secret-rotations.ts';
import type { RotationDeps } from './deps.ts';
import { Revoker } from './revoker.ts';
import { RotatedSecret } from './rotated-secret.ts';
import { RotationStore } from './rotation-store.ts';
import { digestOf, digestsOf, holdsAll } from './rotation.ts';
import type { Credential } from './rotation.ts';
import { Rotator } from './rotator.ts';
import type { Creation, RotationWork } from './work.ts';
import { rotationObject } from './pauses.ts';

/** Rotated secrets on one unsealed node. */
export class RotationService implements SecretRotations, RotationWork {
  readonly deps: RotationDeps;
  readonly store: RotationStore;
  readonly revoker: Revoker;
  readonly rotator: Rotator;

  constructor(deps: RotationDeps) {
    this.deps = deps;
    this.store = new RotationStore(deps);
    this.revoker = new Revoker(deps, this.store);
    this.rotator = new Rotator(deps, this.store, this.revoker);
  }

  rotateDue(rotationId: string, signal: AbortSignal): Promise<void> {
    return this.rotator.rotateDue(rotationId, signal);
  }

  checkFormerValue(rotationId: string, signal: AbortSignal): Promise<void> {
    return this.revoker.checkNext(rotationId, signal);
  }

  undoCreation(creation: Creation, signal: AbortSignal): Promise<void> {
    return this.revoker.undoCreation(creation, signal);
  }

  async valuesSeenBy(mount: LiveMount, name: string, access: SecretAccess): Promise<RotatedValues | undefined> {
    const secret = RotatedSecret.in(mount, name);
    const rotation = secret && (await this.store.at(secret.source));
    if (!rotation) return undefined;
    const { current, formerValues, isUnset, endpointSet } = rotation;
    const lastMs = Math.max(access.lastMs, access.distrustsFormerEndpoints ? endpointSet.timeMs : 0);
    // The version decides where the clock of the node that logged the access was behind.
    const wasSeen = ({ sinceMs, version }: Credential): boolean => sinceMs <= lastMs || version === access.version;
    const held = digestsOf(rotation, (await secret.current())?.data ?? {}, rotation.keys);
    const isCurrentSafe = current ? holdsAll(held, current) && !wasSeen(current) : held.length === 0;
    const needsRotation = !isUnset && !isCurrentSafe;
    const needsRevocation = formerValues.some(wasSeen);
    // Without a current ID, the rotation has revoked nothing that it could vouch for.
    if ((isUnset || !current) && !needsRotation && !needsRevocation) return undefined;
    return { needsRotation, needsRevocation, endpointSet };
  }

  async valuesAmong(
    mount: LiveMount,
    name: string,
    leaked: () => Iterable<unknown>,
  ): Promise<RotatedValues | undefined> {
    const secret = RotatedSecret.in(mount, name);
    const rotation = secret && (await this.store.at(secret.source));
    if (!rotation) return undefined;
    const { current, formerValues, isUnset, revoked, endpointSet } = rotation;
    const leakedDigests = new Set(Array.from(leaked(), (value) => digestOf(rotation, value)));
    const hasLeaked = (digests: readonly string[]): boolean => digests.some((digest) => leakedDigests.has(digest));
    const held = digestsOf(rotation, (await secret.current())?.data ?? {}, rotation.keys);
    const needsRotation = !isUnset && hasLeaked([...held, ...(current?.digests ?? [])]);
    const needsRevocation = formerValues.some(({ digests }) => hasLeaked(digests));
    if (!needsRotation && !needsRevocation && !revoked.some(hasLeaked)) return undefined;
    return { needsRotation, needsRevocation, endpointSet };
  }

  /** Keys would be stranded at their providers. @throws RequestError `bad-request` if the place has a rotation */
  async requireNone(namespace: NamespaceRef, mount?: MountEntry): Promise<void> {
    const { done: hasNone } = await this.store.in(namespace.id, mount?.accessor).next();
    if (hasNone) return;
    const place = mount ? `"${prefixOf(mount)}"` : 'the namespace';
    throw badRequest(
      `secrets of ${place} have rotations, whose keys would stay valid at their providers: for each one in ` +
        '"coffer kv rotation list", run "coffer kv rotation unset", and revoke or dismiss its former values',
    );
  }

  /** See `Hooks.ownedBy`. */
  async *ownedBy(within: NamespaceRef, entityIds?: readonly string[]): AsyncIterable<OwnedObject> {
    for await (const rotation of this.store.all()) {
      const { namespace, owner, isUnset, wasApproved } = rotation;
      if (isUnset || !isWithin(namespace, within) || !isOwnedBy(owner, entityIds)) continue;
      const secret = await RotatedSecret.of(this.deps, rotation);
      yield { ...rotationObject(secret, wasApproved), owner };
    }
  }
}
