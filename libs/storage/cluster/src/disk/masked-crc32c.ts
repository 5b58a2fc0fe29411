import { crc32c } from '@coffer/kernel';

/** LevelDB stores checksums rotated and shifted, so that a checksum of data with checksums in it stays a good one. */
const MASK_DELTA = 0xa282ead8;

/** A checksum as LevelDB's files hold it. */
export function maskedCrc32c(bytes: Uint8Array): number {
  const crc = crc32c(bytes);
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0;
}
