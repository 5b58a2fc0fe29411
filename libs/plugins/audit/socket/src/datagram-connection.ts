import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import type { Log } from '@coffer/kernel';
import { addressOutside } from '@coffer/sdk';
import type { Connection } from './connection.ts';

/** UDP: a datagram for each line. Nobody says whether it arrives. */
export class DatagramConnection implements Connection {
  readonly open = true;
  readonly #socket: Socket;
  readonly #address: string;
  readonly #port: number;

  private constructor(socket: Socket, address: string, port: number) {
    this.#socket = socket;
    this.#address = address;
    this.#port = port;
  }

  /** @throws Error with the `code` of the system, such as `ENOTFOUND` */
  static async open(host: string, port: number, log: Log): Promise<DatagramConnection> {
    const { address, family } = await addressOutside(host);
    const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
    socket.on('error', (error) => log.warn('error on the audit datagram socket', { error }));
    return new DatagramConnection(socket, address, port);
  }

  send(line: string): Promise<void> {
    // Not connected: what answers an earlier datagram would fail this one, and it would not be sent.
    return new Promise((resolve, reject) => {
      this.#socket.send(`${line}\n`, this.#port, this.#address, (error) => (error ? reject(error) : resolve()));
    });
  }

  end(): Promise<void> {
    return new Promise((resolve) => this.#socket.close(resolve));
  }
}
