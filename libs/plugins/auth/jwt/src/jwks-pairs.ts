import { badRequest, refuseLargeJson, rejectUnknownProtections } from '@coffer/sdk';
import type { KeySetPlace } from './config.ts';

/**
 * Several key sets, as `jwks_pairs` has them. The command line sends the list, or an item of it, as JSON in a text.
 *
 * @throws RequestError for an item without a URL
 */
export function pairsIn(sent: readonly unknown[] = []): readonly KeySetPlace[] {
  return sent.flatMap((item) => (typeof item === 'string' ? listIn(item) : [item])).map(placeOf);
}

function listIn(text: string): readonly unknown[] {
  if (text.trim() === '') return [];
  refuseLargeJson(text);
  try {
    const parsed: unknown = JSON.parse(text);
    return Array.isArray(parsed) ? parsed : [parsed];
  } catch (error) {
    if (error instanceof SyntaxError) throw badRequest(EXPECTED);
    throw error;
  }
}

function placeOf(item: unknown): KeySetPlace {
  const { jwks_url: url, jwks_ca_pem: caPem = '' } = (item ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof url !== 'string' || url === '' || typeof caPem !== 'string') throw badRequest(EXPECTED);
  rejectUnknownProtections('jwks_pairs', item as Readonly<Record<string, unknown>>, ['jwks_url', 'jwks_ca_pem']);
  return { url, caPem };
}

const EXPECTED = "jwks_pairs: expected objects with 'jwks_url' and, where needed, 'jwks_ca_pem'";
