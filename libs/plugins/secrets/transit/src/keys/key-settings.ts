import { badRequest } from '@coffer/sdk';
import type { Key } from './key.ts';
import { checkAutoRotation } from './new-key.ts';

interface Change {
  readonly min_decryption_version?: number | undefined;
  readonly min_encryption_version?: number | undefined;
  readonly deletion_allowed?: boolean | undefined;
  readonly exportable?: boolean | undefined;
  readonly allow_plaintext_backup?: boolean | undefined;
  readonly auto_rotate_period?: number | undefined;
}

/** @throws RequestError for versions that do not fit together */
export function changedKey(key: Key, sent: Change): Key {
  // There is no version 0; Vault takes it for the first.
  const minDecryptionVersion =
    sent.min_decryption_version === 0 ? 1 : (sent.min_decryption_version ?? key.minDecryptionVersion);
  const minEncryptionVersion = sent.min_encryption_version ?? key.minEncryptionVersion;
  checkVersion(key, 'decryption', minDecryptionVersion);
  checkVersion(key, 'encryption', minEncryptionVersion);
  if (minDecryptionVersion < key.minAvailableVersion)
    throw badRequest('min decryption version should not be less then min available version');
  if (minEncryptionVersion > 0 && minEncryptionVersion < minDecryptionVersion)
    throw badRequest(
      `cannot set min encryption/decryption values; min encryption version of ${String(minEncryptionVersion)} must be greater than or equal to min decryption version of ${String(minDecryptionVersion)}`,
    );
  const autoRotateSeconds = sent.auto_rotate_period ?? key.autoRotateSeconds;
  checkAutoRotation(autoRotateSeconds);
  return {
    ...key,
    minDecryptionVersion,
    minEncryptionVersion,
    autoRotateSeconds,
    allowsDeletion: sent.deletion_allowed ?? key.allowsDeletion,
    // The key may have been read already.
    isExportable: key.isExportable || (sent.exportable ?? false),
    allowsPlaintextBackup: key.allowsPlaintextBackup || (sent.allow_plaintext_backup ?? false),
  };
}

function checkVersion({ latestVersion }: Key, purpose: string, version: number): void {
  if (version < 0) throw badRequest(`min ${purpose} version cannot be negative`);
  if (version > latestVersion)
    throw badRequest(
      `cannot set min ${purpose} version of ${String(version)}, latest key version is ${String(latestVersion)}`,
    );
}
