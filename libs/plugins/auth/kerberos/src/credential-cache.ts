import { Cursor } from './cursor.ts';
import type { Credential } from './write-request.ts';

const VERSION = Buffer.of(5, 4);
/** Under this realm, caches keep notes of their own. */
const NOTES = 'X-CACHECONF:';

interface Name {
  readonly realm: string;
  readonly parts: readonly string[];
}

/**
 * The tickets in a file that `kinit` or `kvno` wrote. The format is that of MIT Kerberos: "Credential cache file
 * format" in its documentation, version 4.
 *
 * @throws Error for another file
 */
export function readCredentials(bytes: Buffer): readonly (Credential & { readonly service: Name })[] {
  if (!VERSION.equals(bytes.subarray(0, 2))) throw new Error('the ticket cache has an unknown format');
  const file = new Cursor(bytes.subarray(2), () => new Error('the ticket cache is truncated'));
  file.take(file.uint16());
  // The owner.
  readName(file);
  const found = [];
  while (file.left > 0) found.push(readCredential(file));
  return found.filter(({ service }) => service.realm !== NOTES);
}

const counted = (file: Cursor): Buffer => file.take(file.uint32());

function readName(file: Cursor): Name {
  // Of which kind it is.
  file.take(4);
  const count = file.uint32();
  const realm = counted(file).toString('utf8');
  return { realm, parts: Array.from({ length: count }, () => counted(file).toString('utf8')) };
}

function readCredential(file: Cursor): Credential & { readonly service: Name } {
  const client = readName(file);
  const service = readName(file);
  const key = { type: file.uint16(), value: counted(file) };
  // Four times, whose key it is, and flags.
  file.take(21);
  // Addresses, and then authorization data: each has a type.
  skipTyped(file);
  skipTyped(file);
  const ticket = counted(file);
  // The second ticket, of logins between users.
  counted(file);
  return { ...client, service, key, ticket };
}

function skipTyped(file: Cursor): void {
  for (let left = file.uint32(); left > 0; left--) {
    file.take(2);
    counted(file);
  }
}
