import { jsonEscape } from '@coffer/kernel';

/**
 * What a shell, a template of a web page or a terminal acts on. An audit log may come to be read by such a program, by
 * mistake or on purpose (CVE-2025-6000). Half a line before it turns its quotes inside out, so that quotes alone do not
 * help.
 */
const ACTIVE = /[$`;&|<>()!\u007f-\u009f]/g;

/** JSON in one line in which nothing can run. Each parser reads it as the same. */
export function inertJson(value: unknown): string {
  return JSON.stringify(value).replace(ACTIVE, jsonEscape);
}

/** Paths, names and addresses are mostly of these alone. */
const PLAIN = /^[\w ./:@+=,*#-]*$/;

/** As `inertJson`, in a fraction of its time for most texts. */
export const inertText = (text: string): string => (PLAIN.test(text) ? `"${text}"` : inertJson(text));

/** A member with a comma before it. @param json left out: so is the member */
export const member = (name: string, json: string | undefined): string =>
  json === undefined ? '' : `,"${name}":${json}`;

/** The members of an object as `inertJson` has them, each with a comma before it. Undefined ones are left out. */
export function inertMembers(members: Readonly<Record<string, unknown>>): string {
  const json = inertJson(members);
  return json === '{}' ? '' : `,${json.slice(1, -1)}`;
}

const ASCII_BYTES = Uint8Array.from({ length: 128 }, (_, code) => inertJson(String.fromCharCode(code)).length - 2);

function bytesOf(code: number): number {
  if (code < 0x80) return ASCII_BYTES[code] ?? 0;
  if (code < 0xa0) return 6;
  if (code < 0x800) return 2;
  // Half of a pair: 2, but 6 where the other half is missing.
  return code >= 0xd800 && code <= 0xdfff ? 6 : 3;
}

/**
 * What a text takes in a line at most, without its quotes. Infinity where that is more than `bytesMax`: the rest of the
 * text is not looked at.
 */
export function bytesInLine(text: string, bytesMax: number): number {
  if (text.length > bytesMax) return Infinity;
  let bytes = 0;
  for (let at = 0; at < text.length; at++) {
    bytes += bytesOf(text.charCodeAt(at));
    if (bytes > bytesMax) return Infinity;
  }
  return bytes;
}
