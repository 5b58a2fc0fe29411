/** `@peculiar/x509`, set up. The rest of this package imports it from here. */
// It registers its services by decorators, which need the metadata API first.
import 'reflect-metadata';
import { AsnObjectIdentifierConverter } from '@peculiar/asn1-schema';
import { Primitive } from 'asn1js';
import type { ObjectIdentifier } from 'asn1js';
import { der } from '@coffer/kernel';
import { derElements, objectIdText } from './der.ts';

export * from '@peculiar/x509';

const contentOf = (element: Uint8Array): Uint8Array => derElements(element)[0]?.content ?? element;

// The library corrupts OIDs with an arc of 2^49 or more, such as UUID-based ones (2.25.n), in both directions.
AsnObjectIdentifierConverter.fromASN = ({ valueBeforeDecodeView }) => objectIdText(contentOf(valueBeforeDecodeView));
AsnObjectIdentifierConverter.toASN = (oid) =>
  new Primitive({
    idBlock: { tagClass: 1, tagNumber: 6 },
    valueHex: new Uint8Array(contentOf(der.objectId(oid))),
  }) as unknown as ObjectIdentifier;
