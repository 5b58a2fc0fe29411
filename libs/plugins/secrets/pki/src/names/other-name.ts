import { badRequest } from '@coffer/sdk';
import { der } from '@coffer/x509';

/** A name of another kind, written as OID;UTF8:text. @throws RequestError for a text that is none */
export function otherName(text: string): { readonly oid: string; readonly text: string } {
  const [oid = '', rest] = [text.slice(0, text.indexOf(';')), text.slice(text.indexOf(';') + 1)];
  if (!text.includes(';')) throw badRequest(`expected a semicolon in other SAN "${text}"`);
  const [, value] = /^utf-?8:([^]*)$/i.exec(rest) ?? [];
  if (value === undefined || !der.isObjectId(oid)) throw badRequest(`expected OID;UTF8:text, got "${text}"`);
  return { oid, text: value };
}
