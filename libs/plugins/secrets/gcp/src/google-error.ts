import { CloudFailure } from '@coffer/cloud-client';
import { RequestError } from '@coffer/sdk';

/** A failed call. `cloudStatus` is 0 if there was no response. */
export class GoogleError extends RequestError {
  readonly cloudStatus: number;
  readonly cloudCode: string | undefined;

  constructor(message: string, cloudStatus: number, cloudCode?: string) {
    super(isClientError(cloudStatus) && cloudStatus !== 429 ? 'bad-request' : 'outside-failed', message);
    this.cloudStatus = cloudStatus;
    this.cloudCode = cloudCode;
  }
}

const isClientError = (status: number): boolean => status >= 400 && status < 499;

export const hasStatus = (error: unknown, ...statuses: readonly number[]): error is GoogleError =>
  error instanceof GoogleError && statuses.includes(error.cloudStatus);

/** Whether the call certainly had no effect. */
export const isRejection = (error: unknown): boolean =>
  error instanceof GoogleError && isClientError(error.cloudStatus);

/** For `catch`: says what failed. */
export const failedTo =
  (action: string) =>
  (error: Error): never => {
    const failure = error instanceof CloudFailure ? error : undefined;
    throw new GoogleError(`failed to ${action}: ${error.message}`, failure?.cloudStatus ?? 0, failure?.cloudCode);
  };

/** For `catch`. */
export function ignoreMissing(error: unknown): undefined {
  if (!hasStatus(error, 404)) throw error;
}
