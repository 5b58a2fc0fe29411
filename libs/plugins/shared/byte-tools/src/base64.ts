import { badRequest } from '@coffer/sdk';

/**
 * Where a text is no base64 as Go's decoder takes it: padded, no other characters but line breaks.
 *
 * @returns undefined for one that is
 */
export function base64Fault(text: string): number | undefined {
  const isUsual = text.length % 4 === 0 && !/[^A-Za-z0-9+/]/.test(text.replace(/={0,2}$/, ''));
  if (isUsual) return undefined;
  const end = /[^A-Za-z0-9+/\r\n]/.exec(text)?.index ?? text.length;
  let letters = 0;
  for (let at = 0; at < end; at++) if (!isLineBreak(text.charCodeAt(at))) letters++;
  const inLastGroup = letters % 4;
  if (end === text.length) return inLastGroup === 0 ? undefined : end - inLastGroup;
  if (text[end] !== '=' || inLastGroup < 2) return end;
  let at = afterLineBreaks(text, end + 1);
  if (inLastGroup === 2) {
    if (text[at] !== '=') return at === text.length ? at : at - 1;
    at = afterLineBreaks(text, at + 1);
  }
  return at === text.length ? undefined : at;
}

const isLineBreak = (code: number): boolean => code === 0x0a || code === 0x0d;

function afterLineBreaks(text: string, from: number): number {
  let at = from;
  while (at < text.length && isLineBreak(text.charCodeAt(at))) at++;
  return at;
}

const NOTHING = Buffer.alloc(0);

/**
 * @param what begins the error: `unable to decode input as base64: `
 * @throws RequestError `bad-request` with the place of the fault
 */
export function decodeBase64(text: string, what = ''): Buffer {
  // Requests leave out most of what they may send.
  if (text === '') return NOTHING;
  const fault = base64Fault(text);
  if (fault === undefined) return Buffer.from(text, 'base64');
  throw badRequest(`${what}illegal base64 data at input byte ${String(fault)}`);
}
