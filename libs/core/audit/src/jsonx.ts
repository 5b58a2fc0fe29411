import { isRawJson } from '@coffer/kernel';

/** What XML 1.0 has no way to write: most control characters, halves of pairs, and two that are no characters. */
const NOT_IN_XML = /[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;
/** What XML gives a meaning, what ends a line, and what `inertJson` escapes. */
const ACTIVE = /["'\t\n\r$`;&|<>()!\u007f-\u009f]/g;

/** References by number only: for a shell, `&#` begins a comment, where `&amp;` would begin a command. */
const escaped = (text: string): string =>
  text.replace(NOT_IN_XML, '\ufffd').replace(ACTIVE, (sign) => `&#${String(sign.charCodeAt(0))};`);

/**
 * An entry in IBM's JSONx (draft-rsalz-jsonx-00), in one line. As in Vault, members stand in the order of their names,
 * and no element is around those of the entry itself.
 *
 * @param entry as `parseExactJson` gives it
 */
export const jsonxOf = (entry: object): string =>
  Object.entries(entry)
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, value]) => elementOf(value, ` name="${escaped(name)}"`))
    .join('');

function elementOf(value: unknown, name: string): string {
  const element = (kind: string, content: string): string => `<json:${kind}${name}>${content}</json:${kind}>`;
  if (value === null) return `<json:null${name} />`;
  if (isRawJson(value)) return element('number', value.rawJSON);
  if (Array.isArray(value)) return element('array', value.map((item) => elementOf(item, '')).join(''));
  if (typeof value === 'object') return element('object', jsonxOf(value));
  return element(typeof value, typeof value === 'string' ? escaped(value) : JSON.stringify(value));
}
