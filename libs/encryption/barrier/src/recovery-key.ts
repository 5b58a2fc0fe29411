import { createHash } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import type { Random, Secret } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import { RECOVERY_KEY_KEY } from './barrier-keys.ts';
import { openEnvelope, sealEnvelope } from './envelope.ts';

/**
 * What tells the recovery key, which has 256 random bits: its SHA-256. The key itself is stored nowhere: whoever has
 * the data and the key service has no recovery key by that.
 */
export const recoveryDigest = (key: Secret<Uint8Array>): Uint8Array =>
  createHash('sha256').update('coffer/recovery-key').update(key.reveal()).digest();

/** In the place of a digest, where nobody was given a recovery key. No key has it. */
export const NO_RECOVERY_KEY = new Uint8Array(32);

/** Stores it under the seal's key: who writes the storage could otherwise make a recovery key of his own count. */
export const recoveryOp = (digest: Uint8Array, sealKey: Secret<Uint8Array>, random: Random): WriteOp => ({
  kind: 'put',
  key: RECOVERY_KEY_KEY,
  value: sealEnvelope(0, sealKey.reveal(), RECOVERY_KEY_KEY, digest, random),
});

/** @throws BarrierError `wrong-key` for another seal's key, `corrupt` */
export const openRecovery = (stored: Uint8Array, sealKey: Secret<Uint8Array>): Uint8Array =>
  openEnvelope(sealKey.reveal(), RECOVERY_KEY_KEY, stored);

/** @param digest what `recoveryDigest` made of the right one */
export const isRecoveryKey = (key: Secret<Uint8Array>, digest: Uint8Array): boolean =>
  equalInConstantTime(recoveryDigest(key), digest);
