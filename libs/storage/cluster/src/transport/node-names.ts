import { lookup } from 'node:dns/promises';
import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';
import type { Clock, Log } from '@coffer/kernel';

/** A node is tried where it was when its name has no answer after so long, in milliseconds: well within a dial. */
const ANSWER_MS_MAX = 500;
/** More names than a cluster has; beyond it the one whose node proved itself longest ago is forgotten. */
const NAMES_MAX = 256;

/** Finds the addresses of a host; rejects where there are none. May take as long as the system's resolver does. */
export type ResolveHost = (host: string) => Promise<readonly LookupAddress[]>;

const resolveHost: ResolveHost = (host) => lookup(host, { all: true });

/**
 * The names of nodes. While no name server answers, a node is looked for at the address where it last proved who it is:
 * nothing is trusted for that, since its certificate is asked for again.
 */
export class NodeNames {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #resolve: ResolveHost;
  /** Where nodes proved who they are, or are by a later answer. */
  readonly #proven = new Map<string, LookupAddress>();
  /** The system's resolver cannot be told to stop, and few of its questions run at a time: one for each name. */
  readonly #asked = new Map<string, Promise<readonly LookupAddress[]>>();
  /** Names whose silence the log has told. */
  readonly #silent = new Set<string>();

  constructor(clock: Clock, log: Log, resolve: ResolveHost = resolveHost) {
    this.#clock = clock;
    this.#log = log;
    this.#resolve = resolve;
  }

  /** As `net.connect` takes it. */
  readonly lookup: LookupFunction = (host, options, callback) => {
    this.#find(host).then(
      (found) => {
        const [first] = found;
        if (options.all === true || first === undefined) callback(null, [...found]);
        else callback(null, first.address, first.family);
      },
      (error: unknown) => callback(error as NodeJS.ErrnoException, []),
    );
  };

  /** Whether a question for the name has no answer yet. */
  isAsked(host: string): boolean {
    return this.#asked.has(host);
  }

  /** A node has proved at this address who it is. */
  prove(host: string, address: string): void {
    const family = isIP(address);
    if (isIP(host) !== 0 || family === 0) return;
    this.#proven.delete(host);
    this.#proven.set(host, { address, family });
    const [oldest] = this.#proven.keys();
    if (this.#proven.size > NAMES_MAX && oldest !== undefined) this.#proven.delete(oldest);
  }

  async #find(host: string): Promise<readonly LookupAddress[]> {
    const known = this.#proven.get(host);
    if (known === undefined) return this.#ask(host);
    const late = Promise.withResolvers<undefined>();
    const cancel = this.#clock.after(ANSWER_MS_MAX, () => late.resolve(undefined));
    const found = await Promise.race([this.#ask(host).catch(() => undefined), late.promise]);
    cancel();
    this.#tell(host, found === undefined ? known.address : undefined);
    return found ?? [known];
  }

  #ask(host: string): Promise<readonly LookupAddress[]> {
    const running = this.#asked.get(host);
    if (running !== undefined) return running;
    const asked = this.#resolve(host)
      .then((found) => this.#correct(host, found))
      .finally(() => this.#asked.delete(host));
    this.#asked.set(host, asked);
    return asked;
  }

  /** An answer that comes too late for its connection serves the next one: the node may have moved. */
  #correct(host: string, found: readonly LookupAddress[]): readonly LookupAddress[] {
    const known = this.#proven.get(host);
    const [first] = found;
    if (known !== undefined && first !== undefined && !found.some(({ address }) => address === known.address))
      this.#proven.set(host, first);
    return found;
  }

  /** @param address where the node is looked for instead; undefined where its name has an answer */
  #tell(host: string, address: string | undefined): void {
    if (address === undefined) {
      if (this.#silent.delete(host)) this.#log.info("a node's host name resolves again", { host });
    } else if (!this.#silent.has(host)) {
      this.#silent.add(host);
      this.#log.warn("failed to resolve a node's host name; using its last known address", { host, address });
    }
  }
}
