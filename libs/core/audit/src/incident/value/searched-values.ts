/* What is searched for a pasted value, and how it is kept out of the report. */
import { isUtf8 } from 'node:buffer';
import { unescape } from 'node:querystring';
import { MIN_SEARCHED_LENGTH, ValueFinder, credentialsIn, withLineFeeds } from '@coffer/byte-tools';
import { REDACTED, withoutTokens } from '../redaction.ts';

const CONTROL_CHARACTER = /[^\P{Cc}\t\r\n]/u;

/** The text that all of a value is the base64 of, if there is one. */
function base64Text(value: string): string | undefined {
  const encoded = value.replaceAll('\n', '').replace(/=+$/, '');
  const bytes = Buffer.from(encoded, 'base64');
  const isExact = bytes.toString('base64url') === encoded.replaceAll('+', '-').replaceAll('/', '_');
  return isExact && isUtf8(bytes) && !CONTROL_CHARACTER.test(bytes.toString()) ? bytes.toString() : undefined;
}

/**
 * A value as it was pasted, decoded as a whole, and the credentials within it, such as the password of a URL. Parts
 * are not decoded: the header of a JWT is that of many others.
 */
export function searchedValuesOf(pasted: string): ReadonlySet<string> {
  const value = withLineFeeds(pasted);
  const wholes = [value, unescape(value), base64Text(value) ?? ''].map((text) => withLineFeeds(text).trim());
  const values = wholes.flatMap((whole) => [whole, ...credentialsIn(whole)]);
  return new Set(values.filter(({ length }) => length >= MIN_SEARCHED_LENGTH));
}

/** Returns a function that redacts tokens and the values. A text with an encoded value is redacted as a whole. */
export function redactorOf(values: ReadonlySet<string>): (text: string) => string {
  const finder = new ValueFinder(values);
  return (text) => {
    const found = [...finder.valuesIn(text)];
    const redacted = found.reduce((rest, value) => rest.replaceAll(value, REDACTED), text);
    return found.length > 0 && finder.valuesIn(redacted).size > 0 ? REDACTED : withoutTokens(redacted);
  };
}
