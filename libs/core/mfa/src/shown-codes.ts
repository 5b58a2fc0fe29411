import { badRequest } from '@coffer/sdk';
import type { Headers } from '@coffer/sdk';

/** Of one login. It needs one for each rule. */
const CODES_MAX = 100;

/**
 * Codes that came with a login, in headers `X-Vault-MFA: METHOD:CODE`; METHOD is an id or a name. Undefined: there are
 * none.
 *
 * @throws RequestError `bad-request` for a header of another form
 */
export function codesOfHeader(header: Headers[string]): ReadonlyMap<string, readonly string[]> | undefined {
  const lines = (typeof header === 'string' ? [header] : (header ?? [])).flatMap((line) => line.split(','));
  const codes = new Map<string, readonly string[]>();
  const shown = lines.map((text) => text.trim()).filter((text) => text !== '');
  if (shown.length > CODES_MAX) throw badRequest(`X-Vault-MFA: expected at most ${String(CODES_MAX)} codes`);
  for (const line of shown) {
    const at = line.indexOf(':');
    const [method, code] = at === -1 ? [line, undefined] : [line.slice(0, at), line.slice(at + 1)];
    if (method === '' || code === '') throw badRequest('X-Vault-MFA: expected METHOD or METHOD:CODE');
    codes.set(method, [...(codes.get(method) ?? []), ...(code === undefined ? [] : [code])]);
  }
  return codes.size === 0 ? undefined : codes;
}

/**
 * Codes that are sent for a waiting login: `{METHOD: [CODE]}`.
 *
 * @throws RequestError `bad-request` for values of another form
 */
export function codesOfPayload(payload: Readonly<Record<string, unknown>>): ReadonlyMap<string, readonly string[]> {
  return new Map(Object.entries(payload).map(([method, value]) => [method, textsOf(value)]));
}

function textsOf(value: unknown): readonly string[] {
  const texts: readonly unknown[] = Array.isArray(value) ? value : [value ?? ''];
  if (!texts.every((text) => typeof text === 'string'))
    throw badRequest('invalid mfa payload: expected a list of strings for each method');
  return texts;
}
