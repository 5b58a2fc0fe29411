import type { AttributeChange } from './directory.ts';

/** Kinds of directories, which differ in how they store passwords. */
export const SCHEMAS = ['openldap', 'racf', 'ad'] as const;
export type Schema = (typeof SCHEMAS)[number];

/** RACF has both. */
export type PasswordKind = 'password' | 'phrase';

/** In quotes and UTF-16: https://learn.microsoft.com/openspecs/windows_protocols/ms-adts/6e803168-f140-4d23-b2d3-c3a8ab5917d2 */
export const unicodePassword = (password: string): Buffer => Buffer.from(`"${password}"`, 'utf16le');

/** Where a directory keeps passwords, and in which form. */
export function passwordChanges(
  schema: Schema,
  password: string,
  kind: PasswordKind = 'password',
): readonly AttributeChange[] {
  const replace = (attribute: string, value: string | Buffer): AttributeChange => ({
    operation: 'replace',
    attribute,
    values: [value],
  });
  switch (schema) {
    case 'openldap':
      return [replace('userPassword', password)];
    case 'racf':
      return [
        replace(kind === 'phrase' ? 'racfPassPhrase' : 'racfPassword', password),
        replace('racfAttributes', 'noexpired'),
      ];
    case 'ad':
      return [replace('unicodePwd', unicodePassword(password))];
  }
}
