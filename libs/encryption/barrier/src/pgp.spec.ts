import {
  PacketList,
  SignaturePacket,
  decrypt,
  decryptKey,
  enums,
  generateKey,
  readMessage,
  readPrivateKey,
} from 'openpgp';
import type { AnyPacket, PublicKey } from 'openpgp';
import { encryptFor, fingerprintOf } from './pgp.ts';

/** A key pair of a person, and how that person reads a message. */
async function makePerson(): Promise<{
  readonly armored: string;
  readonly base64: string;
  readonly fingerprint: string;
  read(sealed: Uint8Array): Promise<string>;
}> {
  const pair = await generateKey({ type: 'ecc', userIDs: [{ name: 'Holder' }], passphrase: 'p', format: 'object' });
  const privateKey = await decryptKey({
    privateKey: await readPrivateKey({ armoredKey: pair.privateKey.armor() }),
    passphrase: 'p',
  });
  return {
    armored: pair.publicKey.armor(),
    base64: Buffer.from(pair.publicKey.write()).toString('base64'),
    fingerprint: pair.publicKey.getFingerprint(),
    read: async (sealed) => {
      const message = await readMessage({ binaryMessage: sealed });
      return String((await decrypt({ message, decryptionKeys: privateKey })).data);
    },
  };
}

/** A key with each of its signatures `times` times. @param change what is done to the bytes of the copies */
function repeated(key: PublicKey, times: number, change: (signature: Uint8Array) => void = () => undefined): string {
  const packets = new PacketList<AnyPacket>();
  for (const packet of key.toPacketList()) {
    packets.push(packet);
    if (!(packet instanceof SignaturePacket)) continue;
    for (let copy = 1; copy < times; copy++) {
      const bytes = new Uint8Array(packet.write() as Uint8Array);
      change(bytes);
      const read = new SignaturePacket();
      read.read(bytes);
      packets.push(read);
    }
  }
  return Buffer.from(packets.write() as Uint8Array).toString('base64');
}

/** A public key packet (RFC 9580, 5.5.2) with numbers of so many bits, and a name. */
function keyOfNumbers(algorithm: enums.publicKey, ...sizes: readonly number[]): string {
  const numbers = sizes.flatMap((bits) => [Buffer.of(bits >> 8, bits & 255), Buffer.alloc(bits / 8, 255)]);
  const body = Buffer.concat([Buffer.of(4, 100, 0, 0, 0, algorithm), ...numbers]);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  return Buffer.concat([Buffer.of(0xc6, 255), length, body, Buffer.of(0xcd, 1, 120)]).toString('base64');
}

describe('encryption for PGP keys', () => {
  it('reaches the holder of the key, be it armoured or in base64', async () => {
    const person = await makePerson();
    for (const key of [person.armored, person.base64]) {
      const sealed = await encryptFor(key, 'the share');
      expect(Buffer.from(sealed).includes('the share')).toBe(false);
      expect(await person.read(sealed)).toBe('the share');
      expect(await fingerprintOf(key)).toBe(person.fingerprint);
    }
  });

  it.each(['', 'no key', 'AAAA', '-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n-----END PGP PUBLIC KEY BLOCK-----'])(
    'refuses what is no key: %j',
    async (key) => {
      await expect(encryptFor(key, 'x')).rejects.toMatchObject({ code: 'invalid-config' });
      await expect(fingerprintOf(key)).rejects.toMatchObject({ code: 'invalid-config' });
    },
  );

  it('refuses a private key: whoever sends one has made a mistake', async () => {
    const { privateKey } = await generateKey({ type: 'ecc', userIDs: [{ name: 'x' }], format: 'object' });
    await expect(encryptFor(privateKey.armor(), 'x')).rejects.toMatchObject({ code: 'invalid-config' });
  });

  it('takes RSA keys and keys of curves that Node computes, with old signatures', async () => {
    for (const kind of [
      { type: 'rsa', rsaBits: 2048 },
      { type: 'ecc', curve: 'nistP521' },
      { type: 'ecc', curve: 'ed25519Legacy' },
      { type: 'curve25519' },
    ] as const) {
      const { publicKey } = await generateKey({ ...kind, userIDs: [{ name: 'x' }], format: 'object' });
      await expect(encryptFor(repeated(publicKey, 16), 'x')).resolves.toBeDefined();
    }
  });

  it('computes nothing with a key that would take long', async () => {
    const make = async (type: 'curve25519' | 'curve448') =>
      (await generateKey({ type, userIDs: [{ name: 'x' }], format: 'object' })).publicKey;
    const quick = await make('curve25519');
    const hashAt = 3;
    for (const [slow, reason] of [
      [keyOfNumbers(enums.publicKey.dsa, 16_384, 16_384, 8, 8), /expected RSA/],
      [keyOfNumbers(enums.publicKey.rsaEncryptSign, 16_384, 24), /expected RSA/],
      [keyOfNumbers(enums.publicKey.rsaEncryptSign, 4096, 4096), /expected RSA/],
      [repeated(await make('curve448'), 1), /expected RSA/],
      [repeated(quick, 17), /has 34 self-signatures/],
      [repeated(quick, 2, (signature) => signature.fill(enums.hash.sha3_512, hashAt, hashAt + 1)), /expected RSA/],
    ] as const) {
      await expect(encryptFor(slow, 'x')).rejects.toThrow(reason);
      await expect(fingerprintOf(slow)).rejects.toMatchObject({ code: 'invalid-config' });
    }
  });
});
