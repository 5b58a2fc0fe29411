import { Secret, wipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import { RECOVERY_KEY_KEY, ROOT_KEY_KEY, SEAL_CONFIG_KEY, SHARE_CHECKS_KEY } from './barrier-keys.ts';
import type { InitResult } from './barrier.ts';
import { sealEnvelope } from './envelope.ts';
import type { KeyGuard } from './key-guard.ts';
import { KEY_BYTES } from './keyring.ts';
import { encryptFor } from './pgp.ts';
import { recoveryDigest, recoveryOp } from './recovery-key.ts';
import { checkSealConfig, encodeSealConfig } from './seal-config.ts';
import type { SealConfig } from './seal-config.ts';
import { split } from './shamir/shamir.ts';
import { bindShareChecks, hashShares } from './share-checks.ts';

/** A new key of the seal, and what there is to write for it. */
export interface NewSeal {
  readonly config: SealConfig;
  readonly sealKey: Secret<Uint8Array>;
  /** See `hashShares`; undefined: unknown. */
  readonly hashes: Uint8Array | undefined;
  /** See `recoveryDigest`; undefined where the shares make up the seal's key itself. */
  readonly recovery: Uint8Array | undefined;
}

/** The same with shares that are to be handed out. */
export interface NewShares extends NewSeal {
  /** What the shares make up: the seal's key, or the recovery key. */
  readonly sharedKey: Secret<Uint8Array>;
  /** The shares as people get them. */
  readonly result: InitResult;
}

/** What is asked of new shares. */
export interface WantedShares {
  readonly shares: number;
  readonly threshold: number;
  /** One a share, or none. */
  readonly pgpKeys: readonly string[] | undefined;
}

/**
 * @param kind what the shares are of, for errors
 * @throws BarrierError `invalid-config` for numbers or PGP keys that cannot be used
 */
export async function makeShares(
  wanted: WantedShares,
  random: Random,
  kind: 'seal' | 'recovery' = 'seal',
): Promise<NewShares> {
  const config = checkSealConfig(wanted.shares, wanted.threshold, wanted.pgpKeys, kind);
  const sealKey = new Secret(random.bytes(KEY_BYTES));
  const shares =
    config.shares === 1
      ? [new Uint8Array(sealKey.reveal())]
      : split(sealKey.reveal(), config.shares, config.threshold, random);
  try {
    const result = await deliver(shares, wanted.pgpKeys);
    return { config, sealKey, sharedKey: sealKey, result, hashes: hashShares(shares, random), recovery: undefined };
  } finally {
    for (const share of shares) wipe(share);
  }
}

/**
 * The same for a seal that unseals by itself: its key is guarded, and the shares are of a recovery key. There is always
 * one: without it nobody could leave the seal.
 *
 * @throws BarrierError `invalid-config`, `guard-away`
 */
export async function makeGuardedShares(wanted: WantedShares, guard: KeyGuard, random: Random): Promise<NewShares> {
  const recovery = await makeShares(wanted, random, 'recovery');
  const seal = await guardNewKey(recovery.config, guard, random);
  return { ...recovery, ...seal, recovery: recoveryDigest(recovery.sharedKey) };
}

/** Makes a key that the services guard, beside the same shares. @throws BarrierError `guard-away` */
export async function guardNewKey(
  { shares, threshold }: SealConfig,
  guard: KeyGuard,
  random: Random,
): Promise<Pick<NewSeal, 'config' | 'sealKey'>> {
  const sealKey = new Secret(random.bytes(KEY_BYTES));
  try {
    const wrapped = await guard.wrap(sealKey);
    return { config: { type: guard.type ?? '', shares, threshold, wrapped }, sealKey };
  } catch (error) {
    wipe(sealKey.reveal());
    throw error;
  }
}

async function deliver(shares: readonly Uint8Array[], pgpKeys: readonly string[] | undefined): Promise<InitResult> {
  const texts = await Promise.all(
    shares.map(async (share, index) => {
      const pgpKey = pgpKeys?.[index];
      const bytes = pgpKey === undefined ? share : await encryptFor(pgpKey, viewOf(share).toString('hex'));
      return { hex: viewOf(bytes).toString('hex'), base64: viewOf(bytes).toString('base64') };
    }),
  );
  return { keys: texts.map(({ hex }) => hex), keysBase64: texts.map(({ base64 }) => base64) };
}

/** The same bytes, since a copy would have to be wiped, too. */
const viewOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Writes the root key as the seal guards it, and what tells the shares that belong to it. */
export function guardedKeyOps(
  { sealKey, hashes, recovery }: NewSeal,
  rootKey: Secret<Uint8Array>,
  random: Random,
): readonly WriteOp[] {
  const guarded = sealEnvelope(0, sealKey.reveal(), ROOT_KEY_KEY, rootKey.reveal(), random);
  return [
    { kind: 'put', key: ROOT_KEY_KEY, value: guarded },
    hashes
      ? { kind: 'put', key: SHARE_CHECKS_KEY, value: bindShareChecks(hashes, guarded) }
      : { kind: 'delete', key: SHARE_CHECKS_KEY },
    recovery ? recoveryOp(recovery, sealKey, random) : { kind: 'delete', key: RECOVERY_KEY_KEY },
  ];
}

/** Writes how the seal's key is guarded. A store that has this is initialised. */
export const sealConfigOp = ({ config }: Pick<NewSeal, 'config'>): WriteOp => ({
  kind: 'put',
  key: SEAL_CONFIG_KEY,
  value: encodeSealConfig(config),
});
