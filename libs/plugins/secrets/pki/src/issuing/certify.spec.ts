import { extensions, writeOtherNames } from '@coffer/x509';
import type { SubjectParts } from '@coffer/x509';
import { wantedFor } from './certify.ts';
import type { Wanted } from './certify.ts';
import { ANY_ROLE } from './role.ts';

const names = { dnsNames: ['a.example.com'], emails: [], addresses: [], uris: [], others: [] };

describe('the other names of a certificate', () => {
  it.each([
    [{ commonName: [''], organization: [] }, true],
    [{ country: undefined, commonName: [''] }, true],
    [{ country: undefined, organization: ['', 'Bank'] }, false],
  ])('beside the subject %j are critical: %s', (parts, isCritical) => {
    const subject = { parts: parts as SubjectParts, names };
    const wanted = wantedFor(ANY_ROLE, {} as Wanted['issuer'], subject, new Uint8Array(0));
    const written = writeOtherNames(names) ?? Buffer.alloc(0);
    expect(wanted.extensions.at(-1)).toEqual(extensions.otherNames(written, isCritical));
  });
});
