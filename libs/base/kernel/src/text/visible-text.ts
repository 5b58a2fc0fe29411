/**
 * Characters that change what a terminal shows, or does, instead of being shown: C0 but for tabs and line ends, DEL,
 * C1, line separators, and all that turns the direction of text.
 */
const ACTING = /\r(?!\n)|[\0-\x08\v\f\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/**
 * A text that is safe to show at a terminal: characters that a terminal would act on are written as `\u001b`. Within
 * JSON this changes no value.
 */
export const visibleText = (text: string): string => text.replace(ACTING, jsonEscape);

/** The same for a text that must stay on its line: a cell of a table. */
export const visibleLine = (text: string): string =>
  visibleText(text).replace(/[\t\r\n]/g, (char) => ({ '\t': '\\t', '\r': '\\r' })[char] ?? '\\n');

/** A character as JSON may write it, such as `\u001b`; of the basic plane only. */
export const jsonEscape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
