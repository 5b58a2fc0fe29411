import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { ChangeTable } from '@coffer/core-pipeline/change-table';
import { listen } from '../listen.ts';
import { loadCopyDescriptor } from './copy-descriptor.ts';
import { Handover, noneTaken } from './handover.ts';
import type { FromReader, TlsSettings } from './messages.ts';
import { Reader } from './reader.ts';
import { ReaderLink } from './reader-link.ts';
import type { RelayTarget } from './reader-link.ts';

/** A reader that runs in this thread, and gets all connections to a port of its own. */
export interface ReaderBeside {
  readonly port: number;
  readonly link: ReaderLink;
  readonly reader: Reader;
}

/** What one says reaches the other as between threads: copied, and later. */
export async function readerBeside(
  target: RelayTarget & { accept(socket: Socket): void },
  secure?: TlsSettings,
  changes = new ChangeTable(),
): Promise<ReaderBeside> {
  const taken = noneTaken();
  const link = new ReaderLink([target], new Handover(await loadCopyDescriptor(), taken), (instructions) => {
    const copy = structuredClone(instructions);
    setImmediate(() => reader.hear(copy));
  });
  const line = {
    postMessage: (messages: readonly FromReader[]): void => {
      const copy = structuredClone(messages);
      setImmediate(() => link.hear(copy));
    },
  };
  const reader = new Reader(line, changes, { doors: [structuredClone(secure)], taken });
  const door = createServer({ pauseOnConnect: true }, (socket) => target.accept(link.take(socket, 0) ?? socket));
  await listen(door.unref(), { host: '127.0.0.1', port: 0 });
  while (!link.hasRoom) await new Promise(setImmediate);
  return { port: (door.address() as AddressInfo).port, link, reader };
}
