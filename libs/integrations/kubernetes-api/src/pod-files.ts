import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Where Kubernetes puts the files of a pod. */
const FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/** What Kubernetes puts into each pod: a token, which it replaces every hour or so, and the API server's authority. */
export class PodFiles {
  readonly #folder: string;

  constructor(folder = FOLDER) {
    this.#folder = folder;
  }

  /** Read anew each time. @returns '' outside of a pod */
  token(): Promise<string> {
    return this.#read('token');
  }

  /** Read anew each time. @returns '' outside of a pod */
  caCert(): Promise<string> {
    return this.#read('ca.crt');
  }

  async #read(name: string): Promise<string> {
    try {
      return (await readFile(join(this.#folder, name), 'utf8')).trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
      throw error;
    }
  }
}
