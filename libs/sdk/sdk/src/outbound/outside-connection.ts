import { Socket } from 'node:net';
import type { LookupFunction, NetConnectOpts } from 'node:net';
import { FairRoom, descriptorsMax, onceForEach } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import type { MountContext } from '../engine.ts';
import { mountScope } from '../mount-scope.ts';
import { lookupOutside } from './outside-lookup.ts';

/** Connections of all mounts: each takes memory, more with TLS. */
const CONNECTIONS_MAX = 4000;
/** One of so many descriptors may be such a connection. */
const DESCRIPTOR_PARTS = 8;
/** One mount may have one of so many of them. */
const MOUNT_PARTS = 4;

/** How many connections all mounts may have to servers outside, in a process with so many descriptors. */
export const outsideConnectionsWithin = (descriptors: number): number =>
  Math.min(CONNECTIONS_MAX, Math.ceil(descriptors / DESCRIPTOR_PARTS));

const allMax = outsideConnectionsWithin(descriptorsMax());
/** How many of them one mount may have. */
export const MOUNT_CONNECTIONS_MAX = Math.ceil(allMax / MOUNT_PARTS);

const roomOfAll = new FairRoom(allMax);
const roomOf = onceForEach<MountContext, FairRoom>(() => new FairRoom(MOUNT_CONNECTIONS_MAX));

/**
 * A connection to a server that a client may have named, and that may never say anything. A mount has a bounded number
 * of them, and so have all mounts together: beyond it the one ends that has heard nothing for longest. Connections of
 * the core are not counted.
 */
export class OutsideConnection extends Socket {
  #places: readonly Place[] = [];

  /** As `connect`. Names are looked up by `lookupOutside`, unless the options say how. */
  open(options: NetConnectOpts): this {
    const mount = mountScope.getStore();
    const refusal = mount?.system.connectionRefusal?.();
    if (refusal) {
      // Fails as a connection attempt does, after the caller has added its listeners and timeouts.
      const lookup: LookupFunction = (_host, _options, fail) => process.nextTick(fail, refusal, '');
      return super.connect({ host: 'refused.invalid', port: 1, lookup });
    }
    if (mount) this.#enter(mount);
    return super.connect({ lookup: lookupOutside, ...options });
  }

  #enter(mount: MountContext): void {
    // A tenant's mounts count together: it can create any number of them.
    const holder = encodeURIComponent(mount.system.tenant?.() || mount.uuid);
    const enter = (room: FairRoom, whose: string, max: number): Place =>
      room.enter(holder, () => {
        this.#leave();
        const text = `idle connection closed: ${whose} may have at most ${String(max)} outbound connections`;
        this.destroy(new Error(text));
      });
    this.#places = [
      enter(roomOf(mount), 'a mount', MOUNT_CONNECTIONS_MAX),
      enter(roomOfAll, 'all mounts together', allMax),
    ];
    this.once('close', () => this.#leave());
    for (const place of this.#places) place.take(1);
  }

  #leave(): void {
    for (const place of this.#places) place.leave();
  }

  /** Called with all that comes in. */
  override push(...piece: Parameters<Socket['push']>): boolean {
    for (const place of this.#places) place.wait();
    return super.push(...piece);
  }
}

/**
 * Connects to a host that a client named, in the place of `connect` of `node:net`.
 *
 * @example
 *     const socket = connectOutside({ host, port });
 */
export const connectOutside = (options: NetConnectOpts): Socket => new OutsideConnection(options).open(options);
