import { RequestError } from '@coffer/sdk';
import type { Result } from './incident-report.ts';

/** One action of a response. Its failure goes into the report, and does not stop the others. */
export async function attempt<Status extends string>(
  status: Status,
  work: () => Promise<void>,
): Promise<Result<Status>> {
  try {
    await work();
    return { status };
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    // The tokens have ended, and the lost lease has a row of its own.
    if (error.detail?.type === 'lease-lost') return { status };
    return { status: 'failed', error: error.message || error.code };
  }
}
