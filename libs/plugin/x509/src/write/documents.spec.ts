/** The writer and the library, each against the other. */
import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as asn from '@peculiar/asn1-x509';
import type { OffLoop } from '@coffer/sdk';
import { certify } from '@coffer/testing/certificates';
import { readCertificate, readRequest, readRevocationList } from '../index.ts';
import {
  certificateContent,
  extensions,
  listContent,
  requestContent,
  signed,
  writeOtherNames,
  writeSubject,
} from './index.ts';
import type { CertificateParts, OtherNames, Signer } from './index.ts';

const offLoop: OffLoop = async (work, ...given) => work.run(...given);
const hex = (bytes: ArrayBuffer | Uint8Array = new Uint8Array()): string =>
  Buffer.from(new Uint8Array(bytes)).toString('hex');
const halfOf = (secret: KeyObject): Buffer => createPublicKey(secret).export({ format: 'der', type: 'spki' });

/** DER has one form for each value: the library must write what it has read to the same bytes. */
function readBack<T>(der: ArrayBuffer | Uint8Array, type: new () => T): T {
  const read = AsnConvert.parse(der, type);
  expect(hex(AsnConvert.serialize(read))).toBe(hex(der));
  return read;
}

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
const p256 = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
const EC: Signer = { type: 'ec', secret: p256, hashBits: 256, isPss: false };
const SIGNERS: readonly Signer[] = [
  ...[256, 384, 512].flatMap((hashBits): Signer[] => [
    { ...EC, hashBits },
    { type: 'rsa', secret: rsa, hashBits, isPss: false },
    { type: 'rsa', secret: rsa, hashBits, isPss: true },
  ]),
  { ...EC, type: 'ed25519', secret: generateKeyPairSync('ed25519').privateKey },
  { ...EC, type: 'ml-dsa-44', secret: generateKeyPairSync('ml-dsa-44').privateKey },
];

const NAME = writeSubject({ country: ['DE'], organizationalUnit: ['süd', 'IT'], commonName: ['Top'] });
const NO_NAMES: OtherNames = { dnsNames: [], emails: [], addresses: [], uris: [], others: [] };
const NAMES = { dnsNames: ['a.example'], emails: ['x@a.example'], uris: ['spiffe://a/x'] };
const names = (more: Partial<OtherNames>): Buffer =>
  extensions.otherNames(writeOtherNames({ ...NO_NAMES, ...more }) ?? Buffer.alloc(0), false);
/** The last second with a year of two digits, and the first with one of four. */
const [EARLY_MS, LATE_MS] = [Date.UTC(2049, 11, 31, 23, 59, 59), Date.UTC(2050, 0, 1)];

function written(signer: Signer, more: Partial<CertificateParts>): Promise<Buffer> {
  const parts = {
    serialNumber: Buffer.of(0x80, 1),
    issuer: NAME,
    subject: NAME,
    notBeforeMs: EARLY_MS,
    notAfterMs: LATE_MS,
    publicKey: halfOf(signer.secret),
    extensions: [extensions.basicConstraints(true, 0), names(NAMES)],
  };
  return signed(signer, certificateContent({ ...parts, ...more }, signer), offLoop);
}

describe('the library reads what the writer signs', () => {
  it.each(SIGNERS)('a certificate, a list and a request by $type, $hashBits bits, PSS $isPss', async (signer) => {
    const der = await written(signer, {});
    readBack(der, asn.Certificate);
    const root = readCertificate(der);
    expect(root).toMatchObject({
      serialNumber: '32769',
      notBeforeMs: EARLY_MS,
      notAfterMs: LATE_MS,
      isCa: true,
      pathLength: 0,
      subject: { commonName: 'Top', organizationalUnits: ['IT', 'süd'], ...NAMES },
    });
    expect(root.isSignedBy(createPublicKey(signer.secret))).toBe(true);

    const times = { thisUpdateMs: EARLY_MS, nextUpdateMs: LATE_MS };
    const revoked = [{ serialNumber: Buffer.of(0, 0xff), revokedMs: EARLY_MS }];
    const authorityKeyId = extensions.authorityKeyId(Buffer.of(1));
    const content = listContent({ issuer: NAME, ...times, number: 128, revoked, authorityKeyId }, signer);
    const list = await signed(signer, content, offLoop);
    readBack(list, asn.CertificateList);
    expect(readRevocationList(list)).toMatchObject({ ...times, serialNumbers: ['255'] });
    expect(readRevocationList(list).isSignedBy(root)).toBe(true);

    const request = await signed(signer, requestContent(NAME, halfOf(signer.secret), [names(NAMES)]), offLoop);
    expect(readRequest(request).subject).toMatchObject({ commonName: 'Top', ...NAMES });
  });

  it('each extension', () => {
    const inside = <T>(extension: Uint8Array = Buffer.alloc(0), type: new () => T): T =>
      readBack(readBack(extension, asn.Extension).extnValue.buffer, type);
    const usages = extensions.keyUsage(['DigitalSignature', 'DecipherOnly']);
    expect(inside(usages, asn.KeyUsage).toJSON().sort()).toEqual(['decipherOnly', 'digitalSignature']);
    expect([...inside(extensions.extendedKeyUsage(['1.2.16384']), asn.ExtendedKeyUsage)]).toEqual(['1.2.16384']);
    expect(
      inside(extensions.policies([{ oid: '1.2.3', cps: '', notice: '' }]), asn.CertificatePolicies)[0]
        ?.policyIdentifier,
    ).toBe('1.2.3');
    expect(hex(inside(extensions.subjectKeyId(Buffer.of(7)), asn.SubjectKeyIdentifier).buffer)).toBe('07');
    const { keyIdentifier } = inside(extensions.authorityKeyId(Buffer.of(8)), asn.AuthorityKeyIdentifier);
    expect(hex(keyIdentifier?.buffer)).toBe('08');
    expect([...inside(extensions.infoAccess(['http://o'], ['http://i']), asn.AuthorityInfoAccessSyntax)]).toMatchObject(
      [
        { accessMethod: asn.id_ad_ocsp, accessLocation: { uniformResourceIdentifier: 'http://o' } },
        { accessMethod: asn.id_ad_caIssuers, accessLocation: { uniformResourceIdentifier: 'http://i' } },
      ],
    );
    const [point] = inside(extensions.listAddresses(['http://l']), asn.CRLDistributionPoints);
    expect(point?.distributionPoint?.fullName?.[0]?.uniformResourceIdentifier).toBe('http://l');
    const limits = extensions.nameConstraints({ ...NO_NAMES, dnsNames: ['a'] }, { ...NO_NAMES, emails: ['b'] });
    const { permittedSubtrees: permitted, excludedSubtrees: excluded } = inside(limits, asn.NameConstraints);
    expect([permitted?.[0]?.base.dNSName, excluded?.[0]?.base.rfc822Name]).toEqual(['a', 'b']);
  });
});

describe('the writer makes the bytes that the library makes', () => {
  const validity = { notBeforeMs: Date.UTC(2026, 0, 1), notAfterMs: LATE_MS };
  const subject = writeSubject({ country: ['DE'], commonName: ['Töp'] });

  it('of a certificate', async () => {
    const theirs = await certify('C=DE,CN=Töp', {
      ...validity,
      serialNumber: '7f01',
      authority: 3,
      usages: ['1.3.6.1.5.5.7.3.1'],
      names: [
        { type: 'dns', value: 'a.example' },
        { type: 'email', value: 'x@a.example' },
        { type: 'ip', value: '10.0.0.1' },
        { type: 'url', value: 'spiffe://a/x' },
      ],
    });
    const parts = {
      ...validity,
      serialNumber: Buffer.of(0x7f, 1),
      issuer: subject,
      subject,
      publicKey: halfOf(createPrivateKey(theirs.keyPem)),
      extensions: [
        extensions.basicConstraints(true, 3),
        extensions.keyUsage(['CertSign', 'CRLSign']),
        names({ ...NAMES, addresses: [Buffer.of(10, 0, 0, 1)] }),
        extensions.extendedKeyUsage(['1.3.6.1.5.5.7.3.1']),
      ],
    };
    const { tbsCertificateRaw } = AsnConvert.parse(theirs.der, asn.Certificate);
    expect(hex(certificateContent(parts, EC))).toBe(hex(tbsCertificateRaw));
  });

  it('of a list', () => {
    const [early, late] = [new asn.Time(new Date(EARLY_MS)), new asn.Time(new Date(LATE_MS))];
    const extension = (extnID: string, value: unknown, critical = false): asn.Extension =>
      new asn.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
    const keyIdentifier = new asn.KeyIdentifier(Uint8Array.of(1));
    const theirs = new asn.TBSCertList({
      version: asn.Version.v2,
      signature: new asn.AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' }),
      issuer: AsnConvert.parse(subject, asn.Name),
      thisUpdate: early,
      nextUpdate: late,
      revokedCertificates: [
        new asn.RevokedCertificate({ userCertificate: Uint8Array.of(0, 0xff).buffer, revocationDate: early }),
      ],
      crlExtensions: [
        extension(asn.id_ce_authorityKeyIdentifier, new asn.AuthorityKeyIdentifier({ keyIdentifier })),
        extension(asn.id_ce_cRLNumber, new asn.CRLNumber(128)),
        extension(asn.id_ce_deltaCRLIndicator, new asn.BaseCRLNumber(127), true),
      ],
    });
    const parts = {
      issuer: subject,
      thisUpdateMs: EARLY_MS,
      nextUpdateMs: LATE_MS,
      number: 128,
      baseNumber: 127,
      revoked: [{ serialNumber: Buffer.of(0xff), revokedMs: EARLY_MS }],
      authorityKeyId: extensions.authorityKeyId(Buffer.of(1)),
    };
    expect(hex(listContent(parts, EC))).toBe(hex(AsnConvert.serialize(theirs)));
  });
});
