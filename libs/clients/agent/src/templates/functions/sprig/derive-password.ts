import { createHmac, scryptSync } from 'node:crypto';
import { TemplateError } from '@coffer/go-template';

const SCOPE = Buffer.from('com.lyndir.masterpassword');
const KEY_BYTES = 64;
const SCRYPT = { N: 32_768, r: 8, p: 2, maxmem: 64 * 1024 * 1024 };

/** The shapes of each type of password, in which a letter stands for a class of characters. */
const SHAPES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    maximum: 'anoxxxxxxxxxxxxxxxxx axxxxxxxxxxxxxxxxxno',
    long: `CvcvnoCvcvCvcv CvcvCvcvnoCvcv CvcvCvcvCvcvno CvccnoCvcvCvcv CvccCvcvnoCvcv CvccCvcvCvcvno CvcvnoCvccCvcv
      CvcvCvccnoCvcv CvcvCvccCvcvno CvcvnoCvcvCvcc CvcvCvcvnoCvcc CvcvCvcvCvccno CvccnoCvccCvcv CvccCvccnoCvcv
      CvccCvccCvcvno CvcvnoCvccCvcc CvcvCvccnoCvcc CvcvCvccCvccno CvccnoCvcvCvcc CvccCvcvnoCvcc CvccCvcvCvccno`,
    medium: 'CvcnoCvc CvcCvcno',
    short: 'Cvcn',
    basic: 'aaanaaan aannaaan aaannaaa',
    pin: 'nnnn',
  }),
);

const LETTERS = 'AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz';
const CLASSES: Readonly<Record<string, string>> = {
  C: 'BCDFGHJKLMNPQRSTVWXYZ',
  v: 'aeiou',
  c: 'bcdfghjklmnpqrstvwxyz',
  a: LETTERS,
  n: '0123456789',
  o: "@&%?,=[]_:-+*$#!'^~;()/.",
  x: `${LETTERS}0123456789!@#$%^&*()`,
};

function uint32(value: bigint): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(Number(BigInt.asUintN(32, value)));
  return bytes;
}

const scoped = (name: string): Buffer =>
  Buffer.concat([SCOPE, uint32(BigInt(name.length)), Buffer.from(name, 'latin1')]);

/** The Master Password algorithm: scrypt, then HMAC-SHA256. Its texts are bytes. @throws TemplateError */
export function derivedPassword(counter: bigint, type: string, password: string, user: string, site: string): string {
  const shapes = SHAPES.get(type)?.split(/\s+/);
  if (!shapes) throw new TemplateError(`expected one of the types ${[...SHAPES.keys()].join(', ')}`);
  const key = scryptSync(Buffer.from(password, 'latin1'), scoped(user), KEY_BYTES, SCRYPT);
  const seed = createHmac('sha256', key).update(scoped(site)).update(uint32(counter)).digest();
  const pick = (from: ArrayLike<string>, at: number): string => from[seed.readUInt8(at) % from.length] ?? '';
  return [...pick(shapes, 0)].map((letter, at) => pick(CLASSES[letter] ?? '', at + 1)).join('');
}
