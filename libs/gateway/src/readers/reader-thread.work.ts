import type { MessagePort } from 'node:worker_threads';
import { ChangeTable } from '@coffer/core-pipeline/change-table';
import type { Instructions, ReaderTask } from './messages.ts';
import { Reader } from './reader.ts';

/** Where a thread finds `runReader`. */
export const READER_PROGRAM = import.meta.url;

/** What a reader thread does. */
export function runReader(line: MessagePort, task: ReaderTask): void {
  const reader = new Reader(line, new ChangeTable(task.changes), task);
  line.on('message', (instructions: Instructions) => reader.hear(instructions));
}
