import { badRequest } from '@coffer/sdk';

/**
 * Where a text is no base64 as Go's decoder takes it: padded, no other characters but line breaks.
 *
 * @returns undefined for one that is
 */
export function base64Fault(text: string): number | undefined {
  const { end, letters } = leadingLetters(text);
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

const SLICE_LENGTH = 64 * 1024;
const scratch = Buffer.alloc((SLICE_LENGTH / 4) * 3);

/** Where the alphabet and line breaks end, and how many letters precede that. */
function leadingLetters(text: string): { readonly end: number; readonly letters: number } {
  const padding = text.indexOf('=');
  const end = padding === -1 ? text.length : padding;
  let letters = 0;
  for (let start = 0; start < end; start += SLICE_LENGTH) {
    const slice = text.slice(start, Math.min(end, start + SLICE_LENGTH));
    const joined = withoutLineBreaks(slice);
    if (!isInAlphabet(joined)) {
      const at = slice.search(/[^A-Za-z0-9+/\r\n]/);
      return { end: start + at, letters: letters + withoutLineBreaks(slice.slice(0, at)).length };
    }
    letters += joined.length;
  }
  return { end, letters };
}

const withoutLineBreaks = (text: string): string => text.replaceAll('\n', '').replaceAll('\r', '');

/** Only the alphabet survives decoding and encoding, which is many times faster than a regular expression. */
function isInAlphabet(slice: string): boolean {
  const groups = slice.padEnd(Math.ceil(slice.length / 4) * 4, 'A');
  const length = scratch.write(groups, 'base64');
  const encoded = scratch.toString('base64', 0, length);
  scratch.fill(0, 0, (groups.length / 4) * 3);
  return encoded === groups;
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
  checkBase64(text, what);
  return Buffer.from(text, 'base64');
}

/** @throws RequestError as `decodeBase64` */
export function checkBase64(text: string, what: string): void {
  const fault = base64Fault(text);
  if (fault !== undefined) throw badRequest(`${what}illegal base64 data at input byte ${String(fault)}`);
}
