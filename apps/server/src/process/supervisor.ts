import { writeSync } from 'node:fs';

/** States of a server, as systemd knows them (sd_notify(3)). */
const STATES = {
  ready: 'READY=1',
  reloading: 'RELOADING=1',
  stopping: 'STOPPING=1',
} as const;

/**
 * A supervisor that wants to hear how the server is, as systemd does of units with `Type=notify`: `NOTIFY_SOCKET` says
 * where. Without it nothing is loaded or sent.
 */
export class Supervisor {
  readonly #socket: number | undefined;
  readonly #complain: (text: string) => void;

  private constructor(socket: number | undefined, complain: (text: string) => void) {
    this.#socket = socket;
    this.#complain = complain;
  }

  /** @param complain tells people; a supervisor that cannot be told keeps no server from starting */
  static async find(
    env: Readonly<Record<string, string | undefined>>,
    complain: (text: string) => void,
  ): Promise<Supervisor> {
    const { NOTIFY_SOCKET: path } = env;
    if (!path) return new Supervisor(undefined, complain);
    try {
      const { openDatagram } = await import('@coffer/unix-datagram');
      return new Supervisor(openDatagram(path, 'connect'), complain);
    } catch (error) {
      complain(`NOTIFY_SOCKET: ${error instanceof Error ? error.message : 'unknown error'}`);
      return new Supervisor(undefined, complain);
    }
  }

  tell(state: keyof typeof STATES): void {
    if (this.#socket === undefined) return;
    // In microseconds, for `Type=notify-reload`.
    const time = state === 'reloading' ? `\nMONOTONIC_USEC=${String(process.hrtime.bigint() / 1000n)}` : '';
    try {
      writeSync(this.#socket, STATES[state] + time);
    } catch (error) {
      this.#complain(`failed to notify systemd of "${state}": ${error instanceof Error ? error.message : 'unknown'}`);
    }
  }
}
