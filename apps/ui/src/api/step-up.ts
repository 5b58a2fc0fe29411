import { ApiError, Cancelled, requirementOf } from './api-error.ts';
import { promptUser } from './prompts.ts';
import type { MfaDemand } from './prompts.ts';

/** Sends a request with further headers. @throws ApiError */
export type Send<T> = (headers: Readonly<Record<string, string>>) => Promise<T>;

/** `fetch` takes a header's value as one character per byte. */
export const utf8Bytes = (text: string): string => String.fromCharCode(...new TextEncoder().encode(text));

/** @param last the demand that the failed request responded to */
function demandOf(error: unknown, last: MfaDemand | undefined): MfaDemand | undefined {
  const failure = error instanceof ApiError ? /permission denied: (MFA failed.*)/.exec(error.message)?.[1] : undefined;
  if (last && failure) return { ...last, failure };
  const requirement = requirementOf(error);
  if (!requirement?.startsWith('MFA')) return undefined;
  const named = [...requirement.matchAll(/("(?:[^"\\]|\\.)*") \((\w+)\)/g)];
  const methods = named.map(([, name = '', type = '']) => ({ name: JSON.parse(name) as string, type }));
  return methods.length > 0 ? { methods } : undefined;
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
    headers = { 'x-vault-mfa': utf8Bytes(codes) };
  }
}
