import { isUtf8 } from 'node:buffer';
import { badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';

const HEADER = 'X-Coffer-Reason';
export const REASON_CHARACTERS_MAX = 500;

/** @param name of the field or header @throws RequestError `bad-request` */
export function checkReason(name: string, sent = ''): string {
  const reason = sent.trim();
  if (reason.length > 2 * REASON_CHARACTERS_MAX || Array.from(reason).length > REASON_CHARACTERS_MAX)
    throw badRequest(`${name}: expected at most ${String(REASON_CHARACTERS_MAX)} characters`);
  return reason.toWellFormed();
}

/** The reason in a request's header: UTF-8, in which any byte may be percent-encoded. @throws RequestError */
export function reasonOf({ headers }: Request): string {
  const sent = String(headers[HEADER.toLowerCase()] ?? '');
  const decoded = sent.replaceAll(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  const bytes = Buffer.from(decoded, 'latin1');
  if (!isUtf8(bytes)) throw badRequest(`${HEADER}: expected UTF-8 text, with "%" written as "%25"`);
  return checkReason(HEADER, bytes.toString());
}
