import { BoundedCache, clientNetwork, systemClock } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import type { Licence } from '@coffer/core-pipeline';
import type { PlainHead } from '../plain-head.ts';
import { parseTarget } from '../request-path.ts';
import type { DraftedWrites } from './drafted-writes.ts';
import { LICENCES_BYTES_MAX } from './messages.ts';
import type { DraftReport, ToReader } from './messages.ts';
import { unpackDrafts } from './packed-drafts.ts';
import type { DraftOf } from './packed-drafts.ts';
import { splitHead } from './plain-write.ts';
import type { RelayedSocket } from './relayed-socket.ts';

/** A licence that a thread has. */
export interface Granted {
  readonly licence: Licence;
  /** Of the listener that it holds for. */
  readonly writes: DraftedWrites;
  readonly peer: string;
}

/** Licences that have ended hold tokens and keys: so all are dropped this long after the first, in milliseconds. */
const KEPT_MS = 120_000;

/** The main thread's side of the writes that one reader thread drafts (docs/design/drafts.md). */
export class DraftLink {
  readonly #sockets: ReadonlyMap<number, RelayedSocket>;
  readonly #tell: (message: ToReader) => void;
  readonly #granted = new BoundedCache<number, Granted>(LICENCES_BYTES_MAX, ({ licence }) => licence.bytes);
  #last = 0;
  #stopKeeping: CancelTimer | undefined;

  /** @param sockets the thread's connections */
  constructor(sockets: ReadonlyMap<number, RelayedSocket>, tell: (message: ToReader) => void) {
    this.#sockets = sockets;
    this.#tell = tell;
  }

  /** @param head of the write that the licence comes from @param listener by its number */
  grant(granted: Granted, head: PlainHead, listener: number): void {
    const { licence, writes, peer } = granted;
    const { request, base, basis, terms, bytes } = licence;
    const { path } = parseTarget(head.target);
    const shape = splitHead(head.text)?.shape;
    if (shape === undefined || !path.endsWith(request.path)) return;
    // The target may name the namespace, too.
    const namespace = path.slice(0, path.length - request.path.length);
    const where = { folder: namespace + licence.folder, restAt: namespace.length + base.length };
    const lesson = {
      shape,
      contentType: head.headers['content-type'],
      peer,
      household: clientNetwork(peer),
      listener,
      basis,
      terms,
      bytes,
      ...where,
      ...writes.limits,
    };
    this.#granted.set(++this.#last, granted);
    this.#stopKeeping ??= systemClock.after(KEPT_MS, () => this.forget());
    this.#tell(['license', this.#last, lesson]);
  }

  /** All licences, here and in the thread. */
  forget(): void {
    if (!this.#stopKeeping) return;
    this.#stopKeeping();
    this.#stopKeeping = undefined;
    this.#granted.clear();
    this.#tell(['unlicense']);
  }

  follow(message: DraftReport): void {
    const granted = this.#granted.get(message[1]);
    if (message[0] === 'lacks') {
      const [, , connection, rest] = message;
      granted?.writes.share(granted.licence, rest);
      this.#tell(['shared', connection]);
    } else void this.#commit(granted, unpackDrafts(message[2]));
  }

  async #commit(granted: Granted | undefined, drafts: readonly DraftOf[]): Promise<void> {
    const socketOf = (connection: number): RelayedSocket | undefined => {
      const socket = this.#sockets.get(connection);
      return socket?.remoteAddress === granted?.peer ? socket : undefined;
    };
    const settled = granted ? await granted.writes.commit(granted.licence, drafts, socketOf) : [];
    const left = drafts
      .map(([connection]) => connection)
      .filter((connection) => !settled.some(({ connections }) => connections.includes(connection)));
    for (const { connections, answer } of settled) this.#tell(['settled', connections, answer]);
    if (left.length > 0) this.#tell(['settled', left, undefined]);
  }
}
