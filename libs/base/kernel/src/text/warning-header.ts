import { decodeUtf8Lossy } from './decode-text.ts';

/** Carries the warnings of a response that has no envelope. */
export const WARNING_HEADER = 'x-coffer-warning';

const SEPARATOR = ' | ';
/** nginx allows 4 KiB for all headers of a response. */
const LENGTH_MAX = 2048;
/** A shorter warning is never cut: its end says what to do. */
const CUT_LENGTH_MIN = 480;
const ELLIPSIS = '...';

/** Percent-encodes `%`, `|` and all that is not printable ASCII, and cuts between characters. */
function encode(text: string, lengthMax: number): string {
  let encoded = '';
  let cut = '';
  for (const character of text) {
    encoded += /[^ -~]|[%|]/.test(character) ? encodeURIComponent(character.replace(/\p{Cs}/u, '\uFFFD')) : character;
    if (encoded.length > lengthMax) return cut + ELLIPSIS;
    if (encoded.length + ELLIPSIS.length <= lengthMax) cut = encoded;
  }
  return encoded;
}

/** Takes from both ends, so that a long series of one kind hides neither the first warning nor the last. */
function thoseThatFit(texts: readonly string[]): readonly string[] {
  const note = (count: number): string => `${String(count)} more warnings omitted`;
  let room = LENGTH_MAX - note(texts.length).length;
  let [start, end] = [0, texts.length];
  for (let isFront = true; start < end; isFront = !isFront) {
    room -= encode(texts[isFront ? start : end - 1] ?? '', CUT_LENGTH_MIN).length + SEPARATOR.length;
    if (room < 0) return [...texts.slice(0, start), ...texts.slice(end), note(end - start)];
    if (isFront) start++;
    else end--;
  }
  return texts;
}

/** The header's value, for any texts. If they do not fit, the longest are cut, and then some are omitted. */
export function formatWarningHeader(warnings: readonly string[]): string {
  const parts = thoseThatFit([...new Set(warnings)]).map((text) => ({ text, encoded: encode(text, LENGTH_MAX) }));
  let room = LENGTH_MAX - SEPARATOR.length * (parts.length - 1);
  for (const [index, part] of [...parts].sort((a, b) => a.encoded.length - b.encoded.length).entries()) {
    part.encoded = encode(part.text, Math.floor(room / (parts.length - index)));
    room -= part.encoded.length;
  }
  return parts.map(({ encoded }) => encoded).join(SEPARATOR);
}

/** The warnings in the header's value. They may contain control characters. */
export function parseWarningHeader(value: string | readonly string[] | null | undefined): readonly string[] {
  return [value ?? []]
    .flat()
    .flatMap((line) => line.split(SEPARATOR))
    .filter((part) => part !== '')
    .map((part) => part.replace(/(?:%[0-9A-F]{2})+/g, decode));
}

/** Unlike `decodeURIComponent` it never throws: a malformed warning must not fail its request. */
const decode = (escapes: string): string =>
  decodeUtf8Lossy(Uint8Array.from(escapes.slice(1).split('%'), (hex) => parseInt(hex, 16)));
