/*
 * A logged request has the text `hidden:N` in place of each value that is not known, with the same N for equal values.
 * The checks of parameters need values, so they run with several kinds of made-up ones. Only what all of them agree on
 * is a verdict.
 */
import type { JsonObject } from '@coffer/sdk';

const MARK = /^hidden:(\d{1,5})$/;

/** Makes up the hidden value with this number. */
export type StandIn = (index: number) => string;

/** It is valid as a text, a list, a number, a duration and a time. */
export const NUMBERS: StandIn = (index) => String(2_000_000 + index);

/** A limit may hold because one lifetime is shorter than another, so the reverse order counts too. */
export const FALLING_NUMBERS: StandIn = (index) => String(1_000_000 - index);

/** A name that only resembles a short field is no misspelling of it, if its value does not fit that field. */
export const WORDS: StandIn = (index) => `word-${String(index)}`;

/** Turning a permission off asks for a limit, too. */
export const TURNED_OFF: StandIn = () => 'false';

const isContainer = (value: unknown): value is JsonObject => typeof value === 'object' && value !== null;

/** Whether the value or a part of it is hidden. */
export function isHidden(value: unknown): boolean {
  return isContainer(value) ? Object.values(value).some(isHidden) : typeof value === 'string' && MARK.test(value);
}

/** Whether a member with this name, at any depth, is hidden. */
export function hasHiddenMember(value: unknown, name: string): boolean {
  if (!isContainer(value)) return false;
  return Object.entries(value).some(([key, member]) =>
    key === name ? isHidden(member) : hasHiddenMember(member, name),
  );
}

function replaced(value: unknown, standIn: StandIn): unknown {
  if (!isHidden(value)) return value;
  if (Array.isArray(value)) return value.map((item) => replaced(item, standIn));
  return isContainer(value) ? withStandIns(value, standIn) : standIn(Number(MARK.exec(String(value))?.[1]));
}

/** The parameters with a made-up value for each hidden one. */
export function withStandIns(data: JsonObject, standIn: StandIn): JsonObject {
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, replaced(value, standIn)]));
}
