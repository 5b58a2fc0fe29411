import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { makeFolders } from '@coffer/kernel';
import type { ImportPerson } from '@coffer/core-system';
import type { Log } from '@coffer/kernel';
import type { ImportNews, ImportOrder } from './messages.ts';
import { OwnApi } from './own-api.ts';
import type { ApiFront } from './own-api.ts';

/** What it needs of the server. */
export interface ImportMeans {
  readonly front: ApiFront;
  /** The server's own, and only there while an import is: for a socket, and for files without a name. */
  readonly folder: string;
  readonly log: Log;
}

/** The build puts it beside the server (`apps/cli/src/importer`). */
const PROGRAM = fileURLToPath(new URL('./importer.mjs', import.meta.url));

/** Of the environment: the machine's CAs and proxies. Keys of seals and storages are not its business. */
const ENVIRONMENT = [
  'PATH',
  'NODE_OPTIONS',
  'NODE_EXTRA_CA_CERTS',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  ...['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].flatMap((name) => [name, name.toLowerCase()]),
] as const;

/**
 * The process that works on an import. It has the keys of the source, so it is a process of its own: what it holds is
 * gone with it, its memory is not the server's, and it stands back behind all else.
 */
export class ImportWork {
  readonly #means: ImportMeans;
  readonly #api: OwnApi;
  readonly #heard: (news: ImportNews) => void;
  /** Settles when the folder and the socket are there, or never will be. */
  #opening: Promise<void> | undefined;
  #process: ChildProcess | undefined;
  #isOver = false;

  /** @param heard gets `failed`, too, where the process or the person's token ends */
  constructor(means: ImportMeans, person: ImportPerson, heard: (news: ImportNews) => void) {
    this.#means = means;
    this.#heard = heard;
    this.#api = new OwnApi(means.front, person, means.log, () =>
      heard({ kind: 'failed', error: 'the token that started the import expired or was revoked' }),
    );
  }

  /** @returns the socket of the API @throws NodeJS.ErrnoException */
  async open(): Promise<string> {
    const socket = join(this.#means.folder, 'api');
    this.#opening = this.#listen(socket);
    await this.#opening;
    // It may have been ended meanwhile.
    if (!this.#isOver) this.#process = this.#start();
    return socket;
  }

  async #listen(socket: string): Promise<void> {
    await makeFolders(this.#means.folder, 0o700);
    await this.#api.listen(socket);
  }

  #start(): ChildProcess {
    const env = Object.fromEntries(ENVIRONMENT.map((name) => [name, process.env[name]]));
    const started = fork(PROGRAM, { env, stdio: ['pipe', 'ignore', 'ignore', 'ipc'], serialization: 'advanced' });
    const failed = (error: string): void => this.#heard({ kind: 'failed', error });
    started.on('message', (news) => this.#heard(news as ImportNews));
    started.once('error', (error) => failed(`the import process could not be started: ${error.message}`));
    started.once('exit', (code, signal) =>
      failed(`the import process exited (${signal ?? `exit code ${String(code)}`})`),
    );
    return started;
  }

  /** Takes the archive of a snapshot. */
  get archive(): Writable | undefined {
    return this.#process?.stdin ?? undefined;
  }

  tell(order: ImportOrder): void {
    // Where it is gone, `exit` says so.
    this.#process?.send(order, () => undefined);
  }

  /** From now on, requests are made as this person. */
  set person(person: ImportPerson) {
    this.#api.person = person;
  }

  /**
   * Ends it at once, whatever it does: each request makes a whole thing.
   *
   * @returns when its folder is gone: the next import has the same
   */
  async end(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#process?.kill('SIGKILL');
    // `open` throws what goes wrong there.
    await Promise.allSettled([this.#opening]);
    this.#api.close();
    try {
      await rm(this.#means.folder, { recursive: true, force: true });
    } catch (error) {
      this.#means.log.warn('failed to remove the import directory', { error });
    }
  }
}
