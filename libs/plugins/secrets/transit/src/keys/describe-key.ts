import { mapSharing } from '@coffer/kernel';
import type { Key, KeyVersion, Moment } from './key.ts';
import { typeOf } from './key.ts';
import { derived } from './derive.ts';
import { ed25519From, ed25519Parts } from './key-material.ts';
import { derives, encrypts, signs } from './key-types.ts';
import type { KeyType } from './key-types.ts';
import { pemOf } from '@coffer/x509';
import type { DataOf, Infer } from '@coffer/sdk';
import type { keyPairShape, keyResponse } from '../responses.ts';

const timeText = (ms: number): string => new Date(ms).toISOString();
const moment = ({ timeMs, version }: Moment) => ({ time: timeText(timeMs), version });

/** The public half as clients get it: PEM, or the 32 bytes of an Ed25519 key in base64. */
export function publicText(key: Key, version: KeyVersion, context: Buffer = Buffer.alloc(0)): string {
  const { isEd25519 } = typeOf(key);
  if (!isEd25519) return pemOf('PUBLIC KEY', version.publicKey);
  if (!key.isDerived) return ed25519Parts(version).point.toString('base64');
  if (context.length === 0) return '';
  const { publicKey } = ed25519From(derived(key, version, context, 32));
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('base64');
}

/** @param context of a derived key, whose public half is shown then */
export async function describeKey(name: string, key: Key, context?: Buffer): Promise<DataOf<typeof keyResponse>> {
  const type = typeOf(key);
  return {
    name,
    type: key.type,
    ...(type.parameterSet === undefined ? {} : { parameter_set: type.parameterSet }),
    latest_version: key.latestVersion,
    min_available_version: key.minAvailableVersion,
    min_decryption_version: key.minDecryptionVersion,
    min_encryption_version: key.minEncryptionVersion,
    derived: key.isDerived,
    deletion_allowed: key.allowsDeletion,
    exportable: key.isExportable,
    allow_plaintext_backup: key.allowsPlaintextBackup,
    auto_rotate_period: key.autoRotateSeconds,
    soft_deleted: key.isSoftDeleted,
    imported_key: key.isImported,
    ...(key.isImported ? { imported_key_allow_rotation: key.allowsImportedRotation } : {}),
    supports_encryption: encrypts(type),
    supports_decryption: encrypts(type),
    supports_signing: signs(type),
    supports_derivation: derives(type),
    ...(key.isDerived ? { kdf: 'hkdf_sha256', convergent_encryption: key.isConvergent } : {}),
    ...(key.isConvergent ? { convergent_encryption_version: -1 } : {}),
    ...(key.backup ? { backup_info: moment(key.backup) } : {}),
    ...(key.restore ? { restore_info: moment(key.restore) } : {}),
    ...(type.isHmac ? { key_size: key.hmacKeyBytes } : { keys: await versionsOf(key, type, context) }),
  };
}

/** Those that still decrypt. */
async function versionsOf(key: Key, type: KeyType, context: Buffer | undefined) {
  const shown = Object.entries(key.versions).filter(([number]) => Number(number) >= key.minDecryptionVersion);
  return Object.fromEntries(
    await mapSharing(shown, ([number, version]): readonly [string, number | Infer<typeof keyPairShape>] => [
      number,
      type.aead
        ? Math.floor(version.createdMs / 1000)
        : {
            name: type.curve?.shownAs ?? type.wholeSigner ?? type.kem ?? type.name,
            ...(version.managedKey && { managed_key_id: version.managedKey.id }),
            creation_time: timeText(version.createdMs),
            // Vault ends a PEM with a line break here.
            public_key: publicText(key, version, context) + (type.isEd25519 ? '' : '\n'),
            hybrid_public_key: '',
            certificate_chain: (version.certificates ?? []).map((der) => pemOf('CERTIFICATE', der)).join('\n'),
          },
    ]),
  );
}
