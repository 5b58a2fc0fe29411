import { endOfJsonString } from './exact-json.ts';
import { jsonEscape } from './visible-text.ts';

const EFFECTS = {
  duplicate: 'is a duplicate key: only its last value is used',
  surrogate: 'has an unpaired surrogate, which was replaced with U+FFFD',
  encoding: 'is not valid UTF-8: the invalid bytes were replaced with U+FFFD',
  replacement: 'has U+FFFD, which replaces bytes that are not valid UTF-8',
} as const;

/** A part of the input that decoding drops or replaces. */
export interface InputLoss {
  readonly kind: keyof typeof EFFECTS;
  /** Keys and indexes, joined with dots. Never a value. */
  readonly field: string;
}

/** Both keep a warning within the 4 KiB that proxies allow for the headers of a response. */
const LOSSES_MAX = 5;
const FIELD_LENGTH_MAX = 200;

/** One warning in printable ASCII, so that it is safe in a header and at a terminal. */
export function lossWarning(losses: readonly InputLoss[]): string {
  const sentences = losses.slice(0, LOSSES_MAX).map(({ kind, field }) => {
    const name = field.slice(0, FIELD_LENGTH_MAX + 1).replace(/[^ -~]|"/g, jsonEscape);
    const shown = name.length > FIELD_LENGTH_MAX ? `${name.slice(0, FIELD_LENGTH_MAX)}...` : name;
    return `Field "${shown}" ${EFFECTS[kind]}.`;
  });
  return [...new Set(sentences), ...(losses.length > LOSSES_MAX ? ['More fields may be affected.'] : [])].join(' ');
}

const SURROGATE_ESCAPE = /\\u[dD][89a-fA-F]/;

/** Whether JSON may hold halves of surrogate pairs. Most has no backslash, which is found many times faster. */
export const mayHoldHalves = (json: string): boolean => json.includes('\\') && SURROGATE_ESCAPE.test(json);

/** An open object with its current key, or an open array with its current index. */
interface Container {
  member: string | number;
  readonly keys?: Set<string>;
}

/** The first duplicate keys and unpaired surrogates, at any depth, in linear time. @param json must be valid */
export function jsonLosses(json: string): readonly InputLoss[] {
  const losses: InputLoss[] = [];
  const open: Container[] = [];
  const add = (kind: InputLoss['kind']): void => {
    losses.push({ kind, field: open.map(({ member }) => member).join('.') });
  };
  const hasSurrogates = mayHoldHalves(json);
  let isValue = false;
  for (let at = 0; at < json.length && losses.length <= LOSSES_MAX; at++) {
    const char = json[at];
    if (char === '"') {
      const end = endOfJsonString(json, at);
      const container = open.at(-1);
      if (container?.keys && !isValue) {
        container.member = stringAt(json, at, end).toWellFormed();
        if (container.keys.has(container.member)) add('duplicate');
        container.keys.add(container.member);
      }
      if (hasSurrogates && !stringAt(json, at, end).isWellFormed()) add('surrogate');
      at = end - 1;
    } else if (char === ':') isValue = true;
    else if (char === ',') {
      const container = open.at(-1);
      if (typeof container?.member === 'number') container.member++;
      isValue = false;
    } else if (char === '{') {
      open.push({ member: '', keys: new Set() });
      isValue = false;
    } else if (char === '[') open.push({ member: 0 });
    else if (char === '}' || char === ']') open.pop();
  }
  return losses;
}

function stringAt(json: string, start: number, end: number): string {
  const inner = json.slice(start + 1, end - 1);
  return inner.includes('\\') ? (JSON.parse(json.slice(start, end)) as string) : inner;
}
