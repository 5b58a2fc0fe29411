import { exactNumber } from '@coffer/api-client';
import { GoStruct, SizedInt, TypedMap, TypedNil, toBytesText } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { typedList } from '../templates/functions/define.ts';
import type { Functions } from '../templates/functions/define.ts';
import { GoTime, parsedTime } from '../templates/functions/go-time.ts';
import type { Question } from './question.ts';

type Place = readonly [path: string, parameters?: Question['parameters']];

/** Asks without waiting. @returns JSON */
export type Get = (...place: Place) => Promise<unknown>;

/** Where a kind of question is asked, and what templates see of the answer. */
export interface Reading {
  readonly place: (question: Question, get: Get) => Place | Promise<Place>;
  readonly value: (
    json: unknown,
    question: Question,
    answers: (...place: Place) => Promise<boolean>,
  ) => Value | Promise<Value>;
  /** A template waits while it is not there. */
  readonly isNeeded?: boolean;
}

/** Makes a value of Go from JSON. What is missing, or of another type, becomes the zero of the type. */
export type Shape = (json: unknown) => Value;

export const entriesOf = (json: unknown): [string, unknown][] =>
  typeof json === 'object' && json !== null ? Object.entries(json) : [];
export const itemsOf = (json: unknown): unknown[] => entriesOf(json).map(([, item]) => item);

/** The member at a path such as `Node.ID`. */
export const at = (json: unknown, path: string): unknown =>
  path.split('.').reduce((outer, name) => (outer as Record<string, unknown> | undefined)?.[name], json);

export const plainText = (json: unknown): string => (typeof json === 'string' ? json : '');
export const text = (json: unknown): string => toBytesText(plainText(json));
export const bool: Shape = (json) => json === true;
export function int(json: unknown): bigint {
  const digits = exactNumber(json) ?? String(json);
  return /^-?\d+$/.test(digits) ? BigInt(digits) : 0n;
}
export const uint: Shape = (json) => new SizedInt('uint64', int(json));
export const texts: Shape = (json) => typedList('[]string', itemsOf(json).map(text));
export const sortedTexts: Shape = (json) => typedList('[]string', itemsOf(json).map(text).sort());
export const textMap: Shape = (json) =>
  new TypedMap(
    'string',
    'string',
    entriesOf(json).map(([key, member]) => [text(key), text(member)]),
  );

export const structOf = (type: string, fields: Readonly<Record<string, Value>>, methods: Functions = {}): GoStruct =>
  new GoStruct(type, new Map(Object.entries(fields)), new Map(Object.entries(methods)));

/** @param fields with a path where the answer has the field under another name */
export const struct =
  (type: string, fields: Readonly<Record<string, Shape | readonly [string, Shape]>>) =>
  (json: unknown): GoStruct =>
    new GoStruct(
      type,
      new Map(
        Object.entries(fields).map(([name, field]) => {
          const [path, shape] = typeof field === 'function' ? [name, field] : field;
          return [name, shape(at(json, path))];
        }),
      ),
    );

/** In the order of these fields, which are texts. Without any the order stays. */
export const sortedBy = (items: readonly GoStruct[], ...names: readonly string[]): readonly GoStruct[] => {
  const rank = ({ fields }: GoStruct): string => names.map((name) => String(fields.get(name))).join('\0');
  return items.toSorted((a, b) => Number(rank(a) > rank(b)) - Number(rank(a) < rank(b)));
};

/** `time.Time` of a text in RFC 3339, in UTC. */
export function time(json: unknown): GoStruct | TypedNil {
  const found = parsedTime('2006-01-02T15:04:05Z07:00', plainText(json));
  return found ? new GoTime(found.nanoseconds) : new TypedNil('*time.Time');
}
