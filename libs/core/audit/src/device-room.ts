import type { Log } from '@coffer/kernel';
import type { AuditDevice } from '@coffer/sdk';

/** As for the disk of the data: with less than this, or than a fifth of a small volume, it is time to make room. */
const SCARCE_BYTES = 256 << 20;
const SCARCE_SHARE = 1 / 5;

/** Watches the room that is left where a device writes: once there is none, the device takes no line. */
export class DeviceRoom {
  readonly #path: string;
  readonly #log: Log;
  #freeBytes: number | undefined;
  #scarce = false;
  #measuring = false;

  /** @param path of the device, for the log */
  constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** As measured last; undefined for a device that fills no disk. */
  get freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  /**
   * Measures, and warns when room becomes scarce. Once at a time: a disk in the network that is away may never answer.
   */
  async measure(device: AuditDevice | undefined): Promise<void> {
    if (this.#measuring) return;
    this.#measuring = true;
    try {
      const room = await device?.room?.();
      this.#freeBytes = room?.freeBytes;
      const scarce = room !== undefined && room.freeBytes < Math.min(SCARCE_BYTES, room.totalBytes * SCARCE_SHARE);
      if (scarce && !this.#scarce)
        this.#log.warn('the disk of an audit device is nearly full', { path: this.#path, ...room });
      this.#scarce = scarce;
    } catch (error) {
      this.#freeBytes = undefined;
      this.#log.debug('failed to check the free disk space of an audit device', { path: this.#path, error });
    } finally {
      this.#measuring = false;
    }
  }
}
