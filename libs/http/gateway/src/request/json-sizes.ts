import { badRequest } from '@coffer/sdk';
import type { RequestError } from '@coffer/sdk';
import { endOfString } from './json-body.ts';

/** A listener's `max_json_…`. What is left out has no limit of its own. */
export interface JsonSizes {
  /** Of a name or a value, as it is written. */
  readonly stringBytesMax?: number;
  readonly objectEntriesMax?: number;
  readonly arrayElementsMax?: number;
  /** Each bracket, name and scalar is a token. */
  readonly tokensMax?: number;
}

/** An object or array that is open. */
interface Container {
  readonly isObject: boolean;
  members: number;
}

const bytesOf = (characters: string): ReadonlySet<number> => new Set(Buffer.from(characters));
const QUOTE = 0x22;
const COMMA = 0x2c;
const BRACE = 0x7b;
const OPENING = bytesOf('{[');
const CLOSING = bytesOf('}]');
const BETWEEN_TOKENS = bytesOf(' \t\r\n:,');

const exceeds = (what: string, setting: string): RequestError => badRequest(`JSON ${what} (max_json_${setting})`);

/** On the bytes, before anything is parsed. @throws RequestError `bad-request` beyond a limit */
export function checkJsonSizes(body: Uint8Array, sizes: JsonSizes): void {
  const { stringBytesMax = Infinity, tokensMax = Infinity } = sizes;
  const open: Container[] = [];
  let tokens = 0;
  let isInScalar = false;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] as number;
    const wasInScalar = isInScalar;
    isInScalar = false;
    if (byte === COMMA) countMember(open.at(-1), sizes);
    if (BETWEEN_TOKENS.has(byte)) continue;
    if (OPENING.has(byte)) open.push({ isObject: byte === BRACE, members: 1 });
    else if (CLOSING.has(byte)) open.pop();
    else if (byte === QUOTE) {
      const start = at + 1;
      at = endOfString(body, start);
      if (at - start > stringBytesMax) throw exceeds('string value exceeds allowed length', 'string_value_length');
    } else isInScalar = true;
    if (!(wasInScalar && isInScalar) && ++tokens > tokensMax)
      throw exceeds('payload exceeds allowed token count', 'token');
  }
}

function countMember(container: Container | undefined, sizes: JsonSizes): void {
  if (!container) return;
  const members = ++container.members;
  if (container.isObject && members > (sizes.objectEntriesMax ?? Infinity))
    throw exceeds('object exceeds allowed entry count', 'object_entry_count');
  if (!container.isObject && members > (sizes.arrayElementsMax ?? Infinity))
    throw exceeds('array exceeds allowed element count', 'array_element_count');
}
