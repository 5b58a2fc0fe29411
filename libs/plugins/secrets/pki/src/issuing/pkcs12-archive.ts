import { createHash, createHmac, createPrivateKey, pbkdf2Sync } from 'node:crypto';
import { BmpString, Null, ObjectIdentifier, OctetString, Sequence } from 'asn1js';
import * as pkijs from 'pkijs';

/** Certificates and the PKCS #8 key are DER in base64. */
export interface Pkcs12Contents {
  /** The leaf, then its issuers. */
  readonly certificates: readonly string[];
  readonly privateKey: string | undefined;
  readonly password: string;
  readonly usesPbmac1: boolean;
}

/** As OpenSSL uses for the key. An attacker would guess against the cheaper of the two. */
const ITERATIONS = 2048;
const SALT_BYTES = 16;
const MAC_KEY_BYTES = 32;

const OID = {
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certBag: '1.2.840.113549.1.12.10.1.3',
  friendlyName: '1.2.840.113549.1.9.20',
  localKeyId: '1.2.840.113549.1.9.21',
  javaTrustedKeyUsage: '2.16.840.1.113894.746875.1.1',
  anyExtendedKeyUsage: '2.5.29.37.0',
  pbkdf2: '1.2.840.113549.1.5.12',
  pbmac1: '1.2.840.113549.1.5.14',
  hmacWithSha256: '1.2.840.113549.2.9',
};

const octets = (valueHex: Uint8Array | ArrayBuffer): OctetString => new OctetString({ valueHex });
const attribute = (type: string, value: object): pkijs.Attribute => new pkijs.Attribute({ type, values: [value] });
const algorithm = (algorithmId: string, algorithmParams: object = new Null()): pkijs.AlgorithmIdentifier =>
  new pkijs.AlgorithmIdentifier({ algorithmId, algorithmParams });
const dataContent = (bytes: ArrayBuffer): pkijs.ContentInfo =>
  new pkijs.ContentInfo({ contentType: pkijs.ContentInfo.DATA, content: octets(bytes) });

/** Encodes a password-protected archive (RFC 7292). */
export async function pkcs12Archive(contents: Pkcs12Contents): Promise<Buffer> {
  const safeContents = bagsOf(contents).map((safeBags) =>
    dataContent(new pkijs.SafeContents({ safeBags }).toSchema().toBER()),
  );
  const safe = new pkijs.AuthenticatedSafe({ safeContents }).toSchema().toBER();
  const salt = new Uint8Array(SALT_BYTES);
  pkijs.getRandomValues(salt);
  const { password, usesPbmac1 } = contents;
  const mac = usesPbmac1 ? pbmac1(safe, password, salt) : await pkcs12Mac(safe, password, salt.buffer);
  const macData = new pkijs.MacData({ mac, macSalt: octets(salt), iterations: ITERATIONS });
  return Buffer.from(new pkijs.PFX({ authSafe: dataContent(safe), macData }).toSchema().toBER());
}

/** The certificates, then the key: some readers expect these two groups. */
function bagsOf({ certificates, privateKey, password }: Pkcs12Contents): pkijs.SafeBag[][] {
  if (privateKey === undefined) {
    // Java ignores a certificate that has neither a key nor this attribute.
    const trusted = attribute(OID.javaTrustedKeyUsage, new ObjectIdentifier({ value: OID.anyExtendedKeyUsage }));
    const alias = (index: number): pkijs.Attribute =>
      attribute(OID.friendlyName, new BmpString({ value: String(index + 1) }));
    return [certificates.map((each, index) => certificateBag(each, [alias(index), trusted]))];
  }
  const keyId = [attribute(OID.localKeyId, octets(createHash('sha256').update(certificates.join()).digest()))];
  const key = createPrivateKey({ key: Buffer.from(privateKey, 'base64'), format: 'der', type: 'pkcs8' });
  const encrypted = key.export({ format: 'der', type: 'pkcs8', cipher: 'aes-256-cbc', passphrase: password });
  const bagValue = pkijs.PKCS8ShroudedKeyBag.fromBER(new Uint8Array(encrypted));
  return [
    certificates.map((each, index) => certificateBag(each, index === 0 ? keyId : undefined)),
    [new pkijs.SafeBag({ bagId: OID.shroudedKeyBag, bagValue, bagAttributes: keyId })],
  ];
}

/** The certificate is not parsed, since encoding it again could change its bytes. */
function certificateBag(certificate: string, bagAttributes: pkijs.Attribute[] | undefined): pkijs.SafeBag {
  const certValue = octets(Buffer.from(certificate, 'base64'));
  const bagValue = new pkijs.CertBag({ certId: pkijs.id_CertBag_X509Certificate, certValue });
  return new pkijs.SafeBag({ bagId: OID.certBag, bagValue, ...(bagAttributes && { bagAttributes }) });
}

async function pkcs12Mac(content: ArrayBuffer, password: string, salt: ArrayBuffer): Promise<pkijs.DigestInfo> {
  const digest = await pkijs.getCrypto(true).stampDataWithPassword({
    password: Uint8Array.from(Buffer.from(password)).buffer,
    hashAlgorithm: 'SHA-256',
    salt,
    iterationCount: ITERATIONS,
    contentToStamp: content,
  });
  return new pkijs.DigestInfo({ digestAlgorithm: algorithm(pkijs.id_sha256), digest: octets(digest) });
}

/** RFC 9579: an HMAC under a key from PBKDF2, both of which a FIPS provider has. */
function pbmac1(content: ArrayBuffer, password: string, salt: Uint8Array): pkijs.DigestInfo {
  const key = pbkdf2Sync(password, salt, ITERATIONS, MAC_KEY_BYTES, 'sha256');
  const prf = algorithm(OID.hmacWithSha256);
  const kdf = new pkijs.PBKDF2Params({ salt: octets(salt), iterationCount: ITERATIONS, keyLength: MAC_KEY_BYTES, prf });
  const parameters = new Sequence({ value: [algorithm(OID.pbkdf2, kdf.toSchema()).toSchema(), prf.toSchema()] });
  const digest = createHmac('sha256', key).update(new Uint8Array(content)).digest();
  return new pkijs.DigestInfo({ digestAlgorithm: algorithm(OID.pbmac1, parameters), digest: octets(digest) });
}
