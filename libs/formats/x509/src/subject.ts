import type { Name } from '@peculiar/asn1-x509';
import { derElements } from './der.ts';
import { directoryName, generalNames } from './general-names.ts';
import type { DirectoryName, GeneralNames } from './general-names.ts';

/** The names that a certificate is for: its subject, and the alternative ones. */
export interface Subject extends GeneralNames {
  /** The last one, which is the most specific; '' if there is none. */
  readonly commonName: string;
  /** Of the subject, not of the certificate: the last one; '' if there is none. */
  readonly serialNumber: string;
  readonly userIds: readonly string[];
  readonly organizations: readonly string[];
  readonly organizationalUnits: readonly string[];
  readonly directoryName: DirectoryName;
}

const COMMON_NAME = '2.5.4.3';
const SERIAL_NUMBER = '2.5.4.5';
const USER_ID = '0.9.2342.19200300.100.1.1';
const ORGANIZATION = '2.5.4.10';
const ORGANIZATIONAL_UNIT = '2.5.4.11';
/** Where mail addresses stood before there were alternative names. */
const EMAIL = '1.2.840.113549.1.9.1';

/**
 * @param alternatives DER of the extension, if there is one
 * @throws X509Error, Error
 */
export function subjectOf(name: Name, alternatives: Uint8Array | undefined): Subject {
  const attributes = [...name].flatMap((part) => [...part]);
  const valuesOf = (type: string): string[] =>
    attributes.filter((attribute) => attribute.type === type).map(({ value }) => value.toString());
  const names = generalNames(alternatives ? derElements(derElements(alternatives)[0]?.content ?? alternatives) : []);
  return {
    ...names,
    emails: names.emails.length > 0 ? names.emails : valuesOf(EMAIL),
    commonName: valuesOf(COMMON_NAME).at(-1) ?? '',
    serialNumber: valuesOf(SERIAL_NUMBER).at(-1) ?? '',
    userIds: valuesOf(USER_ID),
    organizations: valuesOf(ORGANIZATION),
    organizationalUnits: valuesOf(ORGANIZATIONAL_UNIT),
    directoryName: directoryName(name),
  };
}
