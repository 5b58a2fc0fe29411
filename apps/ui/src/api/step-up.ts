import { Cancelled, detailOf } from './api-error.ts';
import { mfaSentence } from './mfa.ts';
import { promptUser } from './prompts.ts';
import type { MfaDemand } from './prompts.ts';

export const MFA_HEADER = 'x-vault-mfa';

/** Sends a request with further headers. @throws ApiError */
export type Send<T> = (headers: Readonly<Record<string, string>>) => Promise<T>;

/** `fetch` takes a header's value as one character per byte. */
export const utf8Bytes = (text: string): string => String.fromCharCode(...new TextEncoder().encode(text));

/** @param last the demand that the failed request responded to */
function demandOf(error: unknown, last: MfaDemand | undefined): MfaDemand | undefined {
  const failed = detailOf(error, 'mfa-failed');
  if (last && failed) {
    // Only the server's text says which of several methods has failed.
    const which = last.methods.length > 1 ? `: ${failed.reason}` : '';
    return { ...last, failure: `MFA failed${which}. ${mfaSentence(failed)}` };
  }
  const required = detailOf(error, 'mfa-required');
  return required && { methods: required.methods };
}

/** Sends a request, and again with the user's codes if a policy requires MFA. @throws ApiError */
export async function withStepUp<T>(subject: string, send: Send<T>): Promise<T> {
  let demand: MfaDemand | undefined;
  let headers = {};
  for (;;) {
    try {
      return await send(headers);
    } catch (error) {
      demand = demandOf(error, demand);
      if (!demand) throw error;
    }
    const codes = await promptUser({ kind: 'mfa', subject, ...demand });
    if (codes === undefined) throw new Cancelled('The request requires MFA, and was not run');
    headers = { [MFA_HEADER]: utf8Bytes(codes) };
  }
}
