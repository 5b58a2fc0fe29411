/*
 * An agent that runs once finds its files unchanged when it is started again. A marker beside the file tells it that
 * the file's command has not succeeded yet, so that it runs the command and does not report success without it.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { writeWhole } from '../files/write-file.ts';

export class UnfinishedCommand {
  readonly #path: string;

  constructor(destination: string) {
    this.#path = join(dirname(destination), `.${basename(destination)}.coffer-command`);
  }

  get isRecorded(): boolean {
    return existsSync(this.#path);
  }

  /** @throws NodeJS.ErrnoException */
  record(makesFolders: boolean): Promise<void> {
    return writeWhole(this.#path, Buffer.alloc(0), { makesFolders });
  }

  /** @throws NodeJS.ErrnoException */
  clear(): Promise<void> {
    return rm(this.#path, { force: true });
  }
}
