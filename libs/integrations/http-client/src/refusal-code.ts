import type { ErrorCode } from '@coffer/sdk';

/** Of HTTP. The mount's own user is at fault, or too much was asked at once: no client of the mount can mend that. */
const TROUBLES = new Set([401, 403, 408, 429]);

/** The code of the error for a status with which a server has refused what an engine asked for. */
export const refusalCode = (status: number): ErrorCode =>
  status >= 400 && status < 500 && !TROUBLES.has(status) ? 'bad-request' : 'outside-failed';
