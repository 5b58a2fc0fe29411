import { RequestError } from '@coffer/sdk';

/**
 * Thrown within a request's transaction that needs something slow, such as a user's response to a push notification.
 * The pipeline discards the transaction, calls `wait` while it holds nothing, and runs the transaction again. Anywhere
 * else it denies the request.
 */
export class MustWait extends RequestError {
  readonly wait: () => Promise<void>;

  constructor(wait: () => Promise<void>) {
    super('permission-denied');
    this.wait = wait;
  }
}
