import { hostname } from 'node:os';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { StatsdLines } from '@coffer/metrics';
import type { Figures, Metrics, StatsdDialect } from '@coffer/metrics';
import { addressOutside } from '@coffer/sdk';
import { tcpTransport, udpTransport } from './statsd-transport.ts';
import type { StatsdTransport } from './statsd-transport.ts';

/** A receiver of the StatsD protocol. */
export interface StatsdReceiver {
  readonly dialect: StatsdDialect;
  readonly host: string;
  readonly port: number;
  /** As statsite takes its lines; left out: datagrams. */
  readonly isTcp?: boolean;
  /** Whether gauges have the name of the machine in theirs, as Vault's do unless told otherwise; for `statsd`. */
  readonly isNamed: boolean;
  /** Sent with every line, `name:value`; for `dogstatsd`. */
  readonly tags: readonly string[];
}

const SEND_EVERY_MS = 1000;
/** Gauges and counters are told, and the host is looked up, once in so many rounds. */
const ROUNDS_BETWEEN_VALUES = 10;
/** What passes through all networks in one piece. */
const DATAGRAM_BYTES_MAX = 1400;

/** Tells a StatsD what took how long each second, and gauges and counters every ten seconds. */
export class StatsdSender {
  readonly #to: StatsdReceiver;
  readonly #lines: StatsdLines;
  readonly #figures: () => Figures;
  readonly #log: Log;
  readonly #socket: StatsdTransport;
  readonly #ends: readonly CancelTimer[];
  #round = 0;
  #address = '';
  #isFailing = false;

  constructor(
    to: StatsdReceiver,
    metrics: Pick<Metrics, 'onTook'>,
    figures: () => Figures,
    clock: Pick<Clock, 'every'>,
    log: Log,
  ) {
    this.#to = to;
    this.#lines = new StatsdLines(to.dialect, to.tags);
    this.#figures = figures;
    this.#log = log;
    this.#socket = (to.isTcp ? tcpTransport : udpTransport)((error) => this.#failed(error));
    this.#ends = [
      metrics.onTook((name, labels, value) => this.#lines.took(name, labels, value)),
      clock.every(SEND_EVERY_MS, () => void this.#send().catch((error: unknown) => this.#failed(error))),
    ];
  }

  close(): void {
    for (const end of this.#ends) end();
    this.#socket.close();
  }

  async #send(): Promise<void> {
    const lines = [...this.#lines.durations()];
    if (this.#round++ % ROUNDS_BETWEEN_VALUES === 0) {
      this.#address = (await addressOutside(this.#to.host)).address;
      lines.push(...this.#lines.values(this.#figures(), (name) => this.#nameOfGauge(name)));
    }
    if (this.#address === '') return;
    for (const datagram of packed(lines)) {
      this.#socket.send(datagram, this.#to.port, this.#address, (error) => {
        if (error) this.#failed(error);
        else this.#isFailing = false;
      });
    }
  }

  #nameOfGauge(name: string): string {
    return this.#to.isNamed && this.#to.dialect === 'statsd' ? name.replace('.', `.${hostname()}.`) : name;
  }

  /** Said once, until something is sent again. */
  #failed(error: unknown): void {
    const { dialect, host } = this.#to;
    if (!this.#isFailing)
      this.#log.warn('failed to send metrics', { to: this.#to.isTcp ? 'statsite' : dialect, host, error });
    this.#isFailing = true;
  }
}

/** Whole lines, as many as fit into each datagram. */
function packed(lines: readonly string[]): readonly string[] {
  const datagrams: string[] = [];
  let datagram = '';
  for (const line of lines) {
    if (datagram !== '' && datagram.length + line.length > DATAGRAM_BYTES_MAX) {
      datagrams.push(datagram);
      datagram = '';
    }
    datagram += line;
  }
  return datagram === '' ? datagrams : [...datagrams, datagram];
}
