/* Decides which texts of a secret would be a leak in a file. */
import { MIN_SEARCHED_LENGTH, credentialsIn, leavesOf, secretValuesOf, withLineFeeds } from '@coffer/byte-tools';
import type { Leaf } from '@coffer/byte-tools';
import { jsonObjectIn } from '@coffer/kernel';
import { REFERENCE } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';

/** Its body, which a file may have without the lines around it. */
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----([^]*?)-----END /g;
/** The host of a URL, or a whole text that is a host name or an email address. */
const HOST =
  /(?<=^[a-z][a-z\d+.:-]{0,30}:\/\/)[^\s/?#@]+(?=[/?#]|$)|^(?:[\w.+-]+@)?(?:[a-z\d-]+\.)+[a-z]{2,}(?::\d+)?$/;

/** `${DB_PASSWORD}` stands for a value, in a secret as in a file. */
const isOnlyReferences = (text: string): boolean => text.replace(REFERENCE, '') === '';

/** The credentials and private keys within a text. */
function partsOf(text: string): readonly string[] {
  const privateKeys = text.matchAll(PRIVATE_KEY).map(([, body = '']) => body.trim());
  return [...credentialsIn(text), ...privateKeys].filter((part) => !isOnlyReferences(part));
}

/** Whether a value as a whole is more than a setting. Clouds give hosts random names, which are no secret. */
function isSecret(leaf: Leaf): boolean {
  if (isOnlyReferences(leaf.text)) return false;
  if (partsOf(leaf.text).length > 0) return true;
  const text = leaf.text.replace(HOST, 'host');
  return secretValuesOf({ ...leaf, text }).includes(text);
}

/** The text that a value is the base64 of, if it is. */
function base64Decoded(value: string): string | undefined {
  const decoded = Buffer.from(value, 'base64').toString();
  return Buffer.from(decoded).toString('base64') === value ? decoded.trim() : undefined;
}

function textsOf(stored: Leaf): readonly string[] {
  if (stored.text.length < MIN_SEARCHED_LENGTH) return [];
  const text = withLineFeeds(stored.text);
  const leaf = { ...stored, text };
  const members = text.startsWith('{') ? leavesOf(jsonObjectIn(text)) : [];
  const decoded = base64Decoded(text);
  return [
    ...(isSecret(leaf) ? [text] : []),
    ...partsOf(text),
    ...members.flatMap(textsOf),
    ...(decoded === undefined ? [] : textsOf({ ...leaf, text: decoded })),
  ];
}

/** The texts to search for, by the key of the secret that holds them. Their lines end with a line feed alone. */
export function searchedValuesOf(values: Values): readonly (readonly [key: string, text: string])[] {
  return leavesOf(values).flatMap((leaf) =>
    textsOf(leaf)
      .filter((text) => text.length >= MIN_SEARCHED_LENGTH)
      .map((text) => [leaf.key, text] as const),
  );
}
