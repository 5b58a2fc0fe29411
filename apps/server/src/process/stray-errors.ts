import { leaveMount, mountAtWork } from '@coffer/core-engine-host';
import { AssertionFailure } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';

/** A defect of the program. */
const EXIT_CODE = 70;

/**
 * Sees to errors that nobody caught. What code of an engine set off (a client library without a listener for its
 * `error` event, a promise that nobody waits for) is logged with its mount. All else is a defect of the core, which
 * must not go on serving: it ends the process, with its rule and no data; so does a broken rule of the program,
 * wherever it comes from.
 *
 * @param complain where people look who started the server
 * @returns gives it the log, once there is one
 */
export function watchStrayErrors(complain: (text: string) => void): (log: Log) => void {
  let log: Log | undefined;
  const judge = (error: unknown): void => {
    const mount = mountAtWork();
    if (mount && log && !(error instanceof AssertionFailure)) {
      log.error('unhandled error in a plugin', { path: mount.path(), type: mount.type, error });
      leaveMount();
      return;
    }
    if (error instanceof AssertionFailure)
      complain(`internal assertion failed: ${error.message}\n${error.stack ?? ''}${causeOf(error)}`);
    else complain(`unhandled error: ${error instanceof Error ? (error.stack ?? error.message) : 'unknown'}`);
    process.exit(EXIT_CODE);
  };
  process.on('uncaughtException', judge);
  process.on('unhandledRejection', judge);
  return (made) => (log = made);
}

const causeOf = ({ cause }: Error): string =>
  cause instanceof Error ? `\ncaused by ${cause.stack ?? cause.message}` : '';
