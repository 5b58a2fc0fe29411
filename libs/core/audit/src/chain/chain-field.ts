/* The `chain` field, which ends each line. Its HMAC covers every byte of the line before the HMAC's own digits. */
import { equalInConstantTime } from '@coffer/kernel';
import { HMAC_LENGTH } from './chain-key.ts';
import type { ChainKey } from './chain-key.ts';

/** The place of an entry in its chain. */
export interface ChainLink {
  readonly id: string;
  /** Counts from 1. */
  readonly seq: number;
  /** The HMAC of the entry before; empty in the first. */
  readonly prev: string;
  /** When that entry was written, in milliseconds since 1970; 0 in the first. It bounds the period of a gap. */
  readonly prevMs: number;
  /** No entry follows. */
  readonly isLast: boolean;
}

/** The field as a line has it, authentic or not. */
export interface ChainField extends ChainLink {
  readonly hmac: string;
  /** Offset of the HMAC in the line. */
  readonly hmacAt: number;
}

/** The field in one format of entries. */
export interface FieldFormat {
  /** The part of a line that precedes the field. */
  readonly before: (line: string) => string;
  /** The field, up to the HMAC. */
  readonly begin: (link: ChainLink) => string;
  readonly end: string;
  readonly marker: string;
  readonly pattern: RegExp;
}

export const JSON_FIELD: FieldFormat = {
  before: (line) => line.slice(0, -1),
  begin: ({ id, seq, prev, prevMs, isLast }) =>
    `,"chain":{"id":"${id}","seq":${String(seq)},` +
    `${isLast ? '"last":true,' : ''}"prev":"${prev}","prev_ms":${String(prevMs)},"hmac":"`,
  end: '"}}',
  marker: '"chain":{',
  pattern:
    /^"chain":\{"id":"(\w{24})","seq":(\d{1,15}),("last":true,)?"prev":"(\w{0,32})","prev_ms":(\d{1,15}),"hmac":"(\w{32})"\}\}$/,
};

const JSONX_MARKER = '<json:object name="chain">';
const JSONX_LAST = '<json:boolean name="last">true</json:boolean>';
const JSONX_END = '</json:string></json:object>';

const jsonxBegin = (id: string, seq: string, last: string, prev: string, prevMs: string): string =>
  `${JSONX_MARKER}<json:string name="id">${id}</json:string><json:number name="seq">${seq}</json:number>${last}` +
  `<json:string name="prev">${prev}</json:string><json:number name="prev_ms">${prevMs}</json:number>` +
  `<json:string name="hmac">`;

export const JSONX_FIELD: FieldFormat = {
  before: (line) => line,
  begin: ({ id, seq, prev, prevMs, isLast }) =>
    jsonxBegin(id, String(seq), isLast ? JSONX_LAST : '', prev, String(prevMs)),
  end: JSONX_END,
  marker: JSONX_MARKER,
  pattern: new RegExp(
    `^${jsonxBegin('(\\w{24})', '(\\d{1,15})', `(${JSONX_LAST})?`, '(\\w{0,32})', '(\\d{1,15})')}(\\w{32})${JSONX_END}$`,
  ),
};

const FIELD_BYTES_MAX = 512;

/** Undefined for a line that does not end with the field. */
export function chainFieldOf(line: Buffer): ChainField | undefined {
  const tail = line.toString('latin1', Math.max(0, line.length - FIELD_BYTES_MAX));
  const { marker, pattern, end } = tail.endsWith('}') ? JSON_FIELD : JSONX_FIELD;
  const match = pattern.exec(tail.slice(tail.lastIndexOf(marker)));
  if (!match) return undefined;
  const [, id = '', seq, last, prev = '', prevMs, hmac = ''] = match;
  const hmacAt = line.length - end.length - HMAC_LENGTH;
  return { id, seq: Number(seq), prev, prevMs: Number(prevMs), isLast: last !== undefined, hmac, hmacAt };
}

/** @param start offset at which the device's own text begins */
export const isAuthentic = (key: ChainKey, line: Buffer, field: ChainField, start = 0): boolean =>
  equalInConstantTime(key.hmac(line.subarray(start, field.hmacAt)), field.hmac);
