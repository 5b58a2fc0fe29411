import { BerReader } from 'ldapts';

/*
 * Where a value is longer than its message, the library says null, stays where it is and asks again: for ever, while
 * nothing else runs on this node. Messages are whole here, so that a value that is not is an error.
 */
const { readSequence, readString, readTag } = BerReader.prototype;

function whole<T>(value: T | null): T {
  if (value === null) throw new Error('malformed LDAP response: a value is longer than its message');
  return value;
}

Object.assign(BerReader.prototype, {
  readSequence(this: BerReader, ...tag: Parameters<typeof readSequence>) {
    return whole(readSequence.apply(this, tag));
  },
  readString(this: BerReader, ...tag: Parameters<typeof readString>) {
    return whole(readString.apply(this, tag));
  },
  readTag(this: BerReader, ...tag: Parameters<typeof readTag>) {
    return whole(readTag.apply(this, tag));
  },
});
