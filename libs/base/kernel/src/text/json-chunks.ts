import { isBoxedPrimitive } from 'node:util/types';
import { SLICE_LENGTH, textSlices } from '../scheduling/slices.ts';
import { isRawJson } from './exact-json.ts';
import { isSmallValue } from './small-value.ts';

/** Items of an array that one call of `JSON.stringify` writes, if they are small. */
const RUN_LENGTH = 32;

/** The chunk being written. */
interface Output {
  text: string;
}

/**
 * The text of `JSON.stringify(value)`, produced lazily in chunks of about `SLICE_LENGTH` characters. No chunk ends
 * within a surrogate pair. The value must not change until the last chunk is taken.
 *
 * @param suffix appended to the last chunk
 */
export function* jsonChunks(value: unknown, suffix = ''): Generator<string, void> {
  const output = { text: '' };
  if (needsDividing(value)) yield* write(value, output);
  else output.text = leafJson(value) ?? 'null';
  yield output.text + suffix;
}

function needsDividing(value: unknown): value is string | object {
  if (typeof value === 'string') return value.length > SLICE_LENGTH;
  if (typeof value !== 'object' || value === null || isSmallValue(value)) return false;
  return typeof (value as { toJSON?: unknown }).toJSON !== 'function' && !isRawJson(value) && !isBoxedPrimitive(value);
}

/** Undefined for a value that JSON omits. */
const leafJson = (value: unknown): string | undefined => JSON.stringify(value);

function write(value: string | object, output: Output): Generator<string, void> {
  if (typeof value === 'string') return writeString(value, output);
  return Array.isArray(value) ? writeArray(value, output) : writeObject(value as Record<string, unknown>, output);
}

function* writeString(value: string, output: Output): Generator<string, void> {
  output.text += '"';
  for (const slice of textSlices(value)) yield flush(output) + escaped(slice);
  output.text += '"';
}

/** What JSON escapes in Latin-1: the quote, the backslash and the control characters. */
const ESCAPED_CHARACTERS = ['"', '\\', ...Array.from({ length: 0x20 }, (_, code) => String.fromCharCode(code))];
const BEYOND_LATIN_1 = /[\u0100-\uffff]/;

/** Most long texts are base64. V8 searches Latin-1 for all these characters in a fourth of the time of `stringify`. */
function escaped(text: string): string {
  const mayNeedEscapes = BEYOND_LATIN_1.test(text) || ESCAPED_CHARACTERS.some((character) => text.includes(character));
  return mayNeedEscapes ? JSON.stringify(text).slice(1, -1) : text;
}

function* writeArray(items: readonly unknown[], output: Output): Generator<string, void> {
  output.text += '[';
  for (let start = 0; start < items.length; start += RUN_LENGTH) {
    if (start > 0) output.text += ',';
    yield* writeRun(items.slice(start, start + RUN_LENGTH), output);
    if (output.text.length >= SLICE_LENGTH) yield flush(output);
  }
  output.text += ']';
}

/** Writes consecutive items of an array, without brackets. */
function* writeRun(items: readonly unknown[], output: Output): Generator<string, void> {
  if (isSmallValue(items)) {
    output.text += JSON.stringify(items).slice(1, -1);
    return;
  }
  for (const [index, item] of items.entries()) {
    if (index > 0) output.text += ',';
    if (needsDividing(item)) yield* write(item, output);
    else output.text += leafJson(item) ?? 'null';
    if (output.text.length >= SLICE_LENGTH) yield flush(output);
  }
}

function* writeObject(members: Readonly<Record<string, unknown>>, output: Output): Generator<string, void> {
  output.text += '{';
  let separator = '';
  for (const name of Object.keys(members)) {
    const member = members[name];
    const divisible = needsDividing(member);
    const json = divisible ? '' : leafJson(member);
    if (json === undefined) continue;
    output.text += `${separator}${JSON.stringify(name)}:${json}`;
    separator = ',';
    if (divisible) yield* write(member, output);
    if (output.text.length >= SLICE_LENGTH) yield flush(output);
  }
  output.text += '}';
}

function flush(output: Output): string {
  const { text } = output;
  output.text = '';
  return text;
}
