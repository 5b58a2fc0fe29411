/** The writer and the library, each against the other. */
import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as asn from '@peculiar/asn1-x509';
import { der } from '@coffer/kernel';
import type { OffLoop } from '@coffer/sdk';
import { certify } from '@coffer/testing/certificates';
import { readCertificate, readRequest, readRevocationList } from '../index.ts';
import {
  extensions,
  tbsCertList,
  signed,
  writeCertificate,
  writeCertificateSync,
  writeOtherNames,
  writeRequest,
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
  return writeCertificate({ ...parts, ...more }, signer, offLoop);
}

describe('the library reads what the writer signs', () => {
  it.each(SIGNERS)('a certificate, a list and a request by $type, $hashBits bits, PSS $isPss', async (signer) => {
    const certificate = await written(signer, {});
    readBack(certificate, asn.Certificate);
    const root = readCertificate(certificate);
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
    const content = await tbsCertList({ issuer: NAME, ...times, number: 128, revoked, authorityKeyId }, signer);
    const list = await signed(signer, content, offLoop);
    readBack(list, asn.CertificateList);
    expect(readRevocationList(list)).toMatchObject({ ...times, serialNumbers: ['255'] });
    expect(readRevocationList(list).isSignedBy(root)).toBe(true);

    const wanted = { subject: NAME, publicKey: halfOf(signer.secret), extensions: [names(NAMES)] };
    const request = await writeRequest(wanted, signer, offLoop);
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
    const [point] = inside(extensions.crlDistributionPoints(['http://l']), asn.CRLDistributionPoints);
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
    const ours = AsnConvert.parse(await writeCertificate(parts, EC, offLoop), asn.Certificate);
    expect(hex(ours.tbsCertificateRaw)).toBe(hex(tbsCertificateRaw));
    const { tbsCertificateRaw: sync } = AsnConvert.parse(writeCertificateSync(parts, EC), asn.Certificate);
    expect(hex(sync)).toBe(hex(tbsCertificateRaw));
  });

  it('of a list', async () => {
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
    expect(hex(await tbsCertList(parts, EC))).toBe(hex(AsnConvert.serialize(theirs)));
  });
});

describe('what a CSR brings', () => {
  const UUID_OID = '2.25.329800735698586629295641978511506172918';
  const pair = (oid: string, valueHex: string): Buffer => der.sequence(der.objectId(oid), Buffer.from(valueHex, 'hex'));
  const commonName = (valueHex: string): Buffer => der.sequence(der.set(pair('2.5.4.3', valueHex)));

  it.each([
    ['a TeletexString', commonName('140354f670')],
    ['a BMPString', commonName('1e04005420ac')],
    ['a UniversalString', commonName('1c0800000054000020ac')],
    ['an IA5String', commonName('1603614062')],
    ['a NumericString', commonName('12023132')],
    ['a PrintableString with an asterisk', commonName('13032a2e61')],
    ['an empty string', commonName('0c00')],
    ['a byte order mark and an emoji', commonName('0c07efbbbff09f9491')],
    [
      'an unsorted set',
      der.sequence(Buffer.concat([Buffer.of(0x31, 20), pair('2.5.4.3', '0c0162'), pair('2.5.4.3', '0c0161')])),
    ],
    ['a UUID-based attribute type', der.sequence(der.set(pair(UUID_OID, '0c0161')))],
  ])('keeps a name with %s byte for byte', async (_, name) => {
    const certificate = await written(EC, { issuer: name, subject: name });
    expect(readCertificate(certificate)).toMatchObject({ issuerName: hex(name), subjectName: hex(name) });
    const request = await writeRequest({ subject: name, publicKey: halfOf(p256), extensions: [] }, EC, offLoop);
    expect(hex(readRequest(request).subjectDer)).toBe(hex(name));
  });

  it.each([
    ['invalid UTF-8', commonName('0c01ff')],
    ['half a character', commonName('1e0154')],
    ['a padded length', commonName('0c810161')],
    ['a padded long length', commonName(`0c820080${'61'.repeat(128)}`)],
    ['a text in pieces', commonName('2c030c0161')],
    ['two values', commonName('0c01610c0162')],
    ['a padded OID', Buffer.from('300d310b30090604558004030c0161', 'hex')],
    ['bytes after its end', Buffer.concat([NAME, der.nothing()])],
  ])('rejects a name with %s', async (_, subject) => {
    await expect(written(EC, { subject })).rejects.toThrow('subject name cannot be copied');
  });

  it('rejects a public key with a padded length', async () => {
    const publicKey = Buffer.concat([Buffer.of(0x30, 0x81), halfOf(p256).subarray(1)]);
    await expect(written(EC, { publicKey })).rejects.toThrow('malformed public key');
  });

  it.each([
    ['010100', false],
    ['010101', true],
  ])('writes the critical flag %s as DER', async (flagHex, isCritical) => {
    const sent = der.sequence(der.objectId('1.2.3'), Buffer.from(flagHex, 'hex'), der.octets(der.nothing()));
    const certificate = await written(EC, { extensions: [sent] });
    expect(hex(certificate)).toContain(hex(extensions.extension('1.2.3', isCritical, der.nothing())));
  });

  it.each(['', '0500', '040005000500', '05000400'])('rejects an extension that ends with "%s"', async (restHex) => {
    const sent = der.sequence(der.objectId('1.2.3'), Buffer.from(restHex, 'hex'));
    await expect(written(EC, { extensions: [sent] })).rejects.toThrow('malformed extension');
  });

  it.each([UUID_OID, '1.2.9007199254740993', '2.999.1'])('keeps the extension OID %s', async (oid) => {
    const extension = der.sequence(der.objectId(oid), der.octets(Buffer.of(0x30, 0x81)));
    expect(extensions.extension(oid, false, Buffer.of(0x30, 0x81))).toEqual(extension);
    const certificate = await written(EC, { extensions: [extension] });
    expect(hex(certificate)).toContain(hex(extension));
    expect([...readCertificate(certificate).extensions.keys()]).toEqual([oid]);
    expect(hex(extensions.extendedKeyUsage([oid]))).toContain(hex(der.objectId(oid)));
  });

  it.each([UUID_OID, '1.2.9007199254740993'])('keeps the extension OID %s in a CSR', async (oid) => {
    const wanted = [extensions.extension(oid, false, der.nothing())];
    const request = await writeRequest({ subject: NAME, publicKey: halfOf(p256), extensions: wanted }, EC, offLoop);
    expect([...readRequest(request).extensions.keys()]).toEqual([oid]);
  });

  it('rejects too many extensions, and an oversized OID', async () => {
    const many = Array<Buffer>(501).fill(extensions.basicConstraints(false));
    await expect(written(EC, { extensions: many })).rejects.toThrow('501 extensions: expected 500 at most');
    const oversized = der.sequence(der.objectId(`1.2${'.3'.repeat(400)}`), der.octets());
    await expect(written(EC, { extensions: [oversized] })).rejects.toThrow('an OID of more than 400 bytes');
  });

  it.each([Date.UTC(1949, 11, 31), Date.UTC(1950, 0, 1), 0, Date.UTC(9999, 11, 31, 23, 59, 59)])(
    'keeps the time %i, without its milliseconds',
    async (ms) => {
      const certificate = await written(EC, { notBeforeMs: ms + 999, notAfterMs: ms });
      expect(hex(certificate)).toContain(hex(der.sequence(der.time(ms), der.time(ms))));
    },
  );

  it('writes every set of key usages as DER', () => {
    for (let flags = 1; flags < 512; flags++) {
      const bits = [...extensions.KEY_USAGES.keys()].filter((bit) => flags & (1 << bit));
      const usages = extensions.KEY_USAGES.filter((_, bit) => bits.includes(bit));
      expect(hex(extensions.keyUsage(usages))).toContain(hex(der.octets(der.namedBits(bits))));
    }
  });

  it.each([0, 127, 128, 65_536, 2 ** 31 - 1])('writes the path length %i', (length) => {
    const value = der.sequence(der.boolean(true), der.integer(length));
    expect(hex(extensions.basicConstraints(true, length))).toContain(hex(der.octets(value)));
  });

  it('takes as many names as fit, and no more', async () => {
    const many = (count: number): Buffer => names({ dnsNames: Array<string>(count).fill('a') });
    expect(hex(await written(EC, { extensions: [many(15_000)] }))).toContain(hex(many(15_000)));
    await expect(written(EC, { extensions: [many(25_000)] })).rejects.toThrow('use fewer names');
  });
});
