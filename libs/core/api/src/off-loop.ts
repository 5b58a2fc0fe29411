import type { OffLoopWork } from '@coffer/sdk';
import type { Client } from './client.ts';

/** Runs what would block the loop (bcrypt, RSA key generation) elsewhere. */
export interface OffLoop {
  /**
   * Arguments and result are structured-cloned.
   *
   * @param client left out for the node's own work
   * @throws what the function throws; RequestError 503 where too much waits, 504 where the client went away before its
   * turn
   */
  run<A extends readonly unknown[], T>(work: OffLoopWork<A, T>, args: A, client?: Client): Promise<T>;
  close(): Promise<void>;
}
