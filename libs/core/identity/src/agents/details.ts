import { RequestError } from '@coffer/sdk';

const TYPE = 'vault:path_access';

/**
 * What a token is for (`authorization_details`, RFC 9396), as the text of a policy: it says the same, and is judged
 * alike.
 *
 * @returns undefined where the token does not say it
 * @throws RequestError `permission-denied` for what is no such list
 */
export function rulesOfDetails(details: unknown): string | undefined {
  if (details === undefined) return undefined;
  if (!Array.isArray(details)) throw refusal();
  const path = details.flatMap((each: unknown) => {
    const { type, path: pattern, ...rule } = (each ?? {}) as Readonly<Record<string, unknown>>;
    // Others are for other servers.
    if (type !== TYPE) return [];
    if (typeof pattern !== 'string' || !Array.isArray(rule.capabilities)) throw refusal();
    // Every member goes to the policy parser, which enforces it or rejects the token.
    return [{ [pattern]: Object.fromEntries(Object.entries(rule).filter(([, value]) => value !== null)) }];
  });
  return JSON.stringify({ path });
}

const refusal = (): RequestError =>
  new RequestError(
    'permission-denied',
    `authorization_details: expected a list with path and capabilities of each ${TYPE}`,
  );
