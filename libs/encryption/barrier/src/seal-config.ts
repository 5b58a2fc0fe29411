import { decodeUtf8 } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import { SHARES_MAX } from './shamir/shamir.ts';

/** The seal's key as one key service encrypted it. */
export interface WrappedKey {
  /** The name of its stanza, which tells services of one type apart. */
  readonly name: string;
  readonly type: string;
  /** Changes with the key that encrypts. */
  readonly keyId: string;
  readonly ciphertext: Uint8Array;
}

/** How the seal's key is guarded. */
export interface SealConfig {
  /** `shamir`; or the type of the key service; or `multiseal`, where there are several. */
  readonly type: string;
  /** Of the seal's key, or of the recovery key where key services guard the seal's. */
  readonly shares: number;
  readonly threshold: number;
  /** Of a seal that unseals by itself: each opens the same key. */
  readonly wrapped?: readonly WrappedKey[];
}

/** More than any server has seals. */
const WRAPPED_MAX = 8;
/** Of a name, an id or a ciphertext as it is stored. */
const TEXT_LENGTH_MAX = 8192;

/**
 * @param kind what the shares are of, for errors
 * @throws BarrierError `invalid-config`, saying which field and what was expected
 */
export function checkSealConfig(
  shares: number,
  threshold: number,
  pgpKeys: readonly string[] | undefined,
  kind: 'seal' | 'recovery' = 'seal',
): SealConfig {
  const refuse = (text: string): BarrierError =>
    new BarrierError('invalid-config', `invalid ${kind} configuration: ${text}`);
  if (!Number.isInteger(shares) || shares < 1) throw refuse('shares must be at least one');
  if (!Number.isInteger(threshold) || threshold < 1) throw refuse('threshold must be at least one');
  if (shares > 1 && threshold === 1) throw refuse('threshold must be greater than one for multiple shares');
  if (shares > SHARES_MAX) throw refuse(`shares must be less than ${String(SHARES_MAX + 1)}`);
  if (threshold > SHARES_MAX) throw refuse(`threshold must be less than ${String(SHARES_MAX + 1)}`);
  if (threshold > shares) throw refuse('threshold cannot be larger than shares');
  if (pgpKeys && pgpKeys.length > 0 && pgpKeys.length !== shares) {
    throw refuse(`incorrect number of PGP keys: ${String(pgpKeys.length)} were given for ${String(shares)} shares`);
  }
  return { type: 'shamir', shares, threshold };
}

/** In the clear: a sealed node must know whom to ask. */
export const encodeSealConfig = ({ wrapped, ...config }: SealConfig): Uint8Array =>
  new TextEncoder().encode(JSON.stringify({ ...config, ...(wrapped ? { wrapped: wrappedToJson(wrapped) } : {}) }));

/** What `readWrapped` reads. */
export const wrappedToJson = (wrapped: readonly WrappedKey[]): readonly object[] =>
  wrapped.map(({ ciphertext, ...key }) => ({ ...key, ciphertext: Buffer.from(ciphertext).toString('base64') }));

/** @throws BarrierError `corrupt` */
export function decodeSealConfig(bytes: Uint8Array): SealConfig {
  try {
    const stored = JSON.parse(decodeUtf8(bytes)) as SealConfig;
    const { type, shares, threshold, wrapped } = stored;
    const config = checkSealConfig(shares, threshold, undefined);
    return wrapped === undefined ? config : { ...config, type: textOf(type), wrapped: readWrapped(wrapped) };
  } catch (cause) {
    throw new BarrierError('corrupt', 'the seal configuration cannot be read', { cause });
  }
}

/** A node that joins has it from a stranger. @throws BarrierError `corrupt` */
export function readWrapped(stored: unknown): readonly WrappedKey[] {
  if (!Array.isArray(stored) || stored.length === 0 || stored.length > WRAPPED_MAX) throw unreadable();
  return stored.map((key: Readonly<Record<string, unknown>>) => ({
    name: textOf(key.name),
    type: textOf(key.type),
    keyId: textOf(key.keyId),
    ciphertext: Buffer.from(textOf(key.ciphertext), 'base64'),
  }));
}

function textOf(value: unknown): string {
  if (typeof value !== 'string' || value === '' || value.length > TEXT_LENGTH_MAX) throw unreadable();
  return value;
}

const unreadable = (): BarrierError => new BarrierError('corrupt', 'a wrapped key cannot be read');
