import type { Request } from './request.ts';

/** With `true`, a client asks for what Vault's responses lack: `details`, and `client_name` in Vault's routes. */
export const DETAILS_HEADER = 'x-coffer-details';

/** An engine sees the header only on a path that lists it in `headers`. */
export const wantsDetails = ({ headers }: Partial<Pick<Request, 'headers'>>): boolean =>
  headers?.[DETAILS_HEADER] === 'true';

/** An engine sees it only on a path that lists it in `headers`. */
export const CONFIRM_HEADER = 'x-coffer-confirm';

/**
 * With `X-Coffer-Confirm: true`, a request fails where Vault's clients need a success although the work is only queued,
 * or its object is unknown.
 */
export const wantsConfirmation = ({ headers }: Partial<Pick<Request, 'headers'>>): boolean =>
  headers?.[CONFIRM_HEADER] === 'true';

/** An error or a warning for programs, which then need not parse its text. It must reveal no more than the text. */
export interface Detail {
  readonly type: string;
  readonly [member: string]: unknown;
}

/** Marks warnings that withdrawn access may still work, on another site or in an external system. */
export const accessMayRemain = (warnings: readonly string[]): readonly Detail[] =>
  warnings.map((warning) => ({ type: 'access-may-remain', warning }));
