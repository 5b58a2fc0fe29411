import type { Key, SignaturePacket, Subkey } from 'openpgp';
import { BarrierError } from './barrier.ts';

/** What Node computes outside of the event loop. All else (DSA, Ed448, Brainpool) the library computes on it. */
const QUICK_CURVES: ReadonlySet<string> = new Set([
  'nistP256',
  'nistP384',
  'nistP521',
  'ed25519Legacy',
  'curve25519Legacy',
]);
const QUICK_ALGORITHMS: ReadonlySet<string> = new Set(['ed25519', 'x25519']);
/**
 * SHA-1, SHA-256, SHA-384 and SHA-512, by their numbers in RFC 9580, 9.5. With others, too, the library computes
 * itself.
 */
const QUICK_HASHES: ReadonlySet<number | null> = new Set([2, 8, 9, 10]);
const RSA_BITS_MAX = 8192;
/** Of the public exponent, which is 65537 nearly everywhere. */
const EXPONENT_BYTES_MAX = 4;
/** Each may be verified ten times before something is encrypted. */
const SIGNATURES_MAX = 32;

/**
 * Bounds what the use of a key costs, before anything is computed with it. Anybody can give a key to a fresh node, and
 * a few kilobytes of large numbers, or of signatures, could stop the node for many seconds.
 *
 * @throws BarrierError `invalid-config`
 */
export function boundKey(key: Key): void {
  const signatures = ownSignatures(key);
  if (!isQuick(key.keyPacket) || !signatures.every(({ hashAlgorithm }) => QUICK_HASHES.has(hashAlgorithm)))
    throw new BarrierError(
      'invalid-config',
      `the PGP key cannot be used to encrypt: expected RSA of at most ${String(RSA_BITS_MAX)} bits, Curve25519 or a NIST curve, signed with SHA-2`,
    );
  if (signatures.length > SIGNATURES_MAX)
    throw new BarrierError(
      'invalid-config',
      `the PGP key has ${String(signatures.length)} self-signatures, expected at most ${String(SIGNATURES_MAX)}: export it with "gpg --export-options export-minimal"`,
    );
  // An old subkey beside a good one does no harm where nobody uses it.
  key.subkeys = key.subkeys.filter(({ keyPacket }) => isQuick(keyPacket));
}

/** Those that are verified: not what other people say of the key. */
function ownSignatures(key: Key): readonly SignaturePacket[] {
  const others = new Set<unknown>(key.users.flatMap(({ otherCertifications }) => otherCertifications));
  return [...key.toPacketList()].filter((packet) => 'hashAlgorithm' in packet).filter((packet) => !others.has(packet));
}

function isQuick(packet: Key['keyPacket'] | Subkey['keyPacket']): boolean {
  const { algorithm, bits, curve } = packet.getAlgorithmInfo();
  if (curve !== undefined) return QUICK_CURVES.has(curve);
  if (!algorithm.startsWith('rsa')) return QUICK_ALGORITHMS.has(algorithm);
  const { e } = packet.publicParams as { readonly e: Uint8Array };
  return bits !== undefined && bits <= RSA_BITS_MAX && e.length <= EXPONENT_BYTES_MAX;
}
