/* What is searched for a pasted value, and how it is kept out of the report. */
import { unescape } from 'node:querystring';
import {
  MIN_SEARCHED_LENGTH,
  ValueFinder,
  base64Text,
  credentialsIn,
  withLineFeeds,
  withoutJsonEscapes,
} from '@coffer/byte-tools';
import { jsonObjectIn } from '@coffer/kernel';
import { credentialsOf, isDistinct } from '../leaked-values.ts';
import { REDACTED, withoutTokens } from '../redaction.ts';

const INDENTATION = /^[ \t]+/gm;
/** A line of an environment file. */
const VARIABLE = /^(?:export +)?([A-Z][A-Z\d_]{2,})=(.+)$/gm;
const QUOTED = /^(["'`])(.*)\1[,;]?$/s;

const unquoted = (text: string): string => text.replace(QUOTED, '$2');

/** The credentials among the members of a JSON object, or among the variables of an environment file. */
function credentialsAmongMembers(text: string): readonly string[] {
  const variables = text.matchAll(VARIABLE).map(([, name = '', value = '']) => ({ [name]: unquoted(value.trim()) }));
  return credentialsOf(jsonObjectIn(text) ?? [...variables]);
}

/** A value as it was pasted, and decoded as a whole. The parts of a JWT are not decoded: its header is that of many. */
export function wholeValuesOf(pasted: string): ReadonlySet<string> {
  const value = withLineFeeds(pasted);
  const bare = unquoted(value);
  const decoded = [unescape(bare), base64Text(bare) ?? '', withoutJsonEscapes(bare), bare.replace(INDENTATION, '')];
  return new Set([value, bare, ...decoded].map((text) => withLineFeeds(text).trim()).filter(isDistinct));
}

/** Whole values, and the credentials within them, such as the password of a URL. */
export function searchedValuesOf(wholes: ReadonlySet<string>): ReadonlySet<string> {
  const values = [...wholes].flatMap((whole) => [whole, ...credentialsIn(whole), ...credentialsAmongMembers(whole)]);
  return new Set(values.filter(isDistinct));
}

/** The credentials within a value that are short enough to be guessed. */
export const shortCredentialsIn = (value: string): readonly string[] =>
  credentialsIn(value).filter((credential) => isDistinct(credential) && credential.length < MIN_SEARCHED_LENGTH);

/** Returns a function that redacts tokens and the values. A text with an encoded value is redacted as a whole. */
export function redactorOf(values: ReadonlySet<string>): (text: string) => string {
  const finder = new ValueFinder(values);
  return (text) => {
    const found = [...finder.valuesIn(text)];
    const redacted = found.reduce((rest, value) => rest.replaceAll(value, REDACTED), text);
    return found.length > 0 && finder.valuesIn(redacted).size > 0 ? REDACTED : withoutTokens(redacted);
  };
}
