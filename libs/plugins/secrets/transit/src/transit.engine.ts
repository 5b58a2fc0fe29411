import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { byteToolPaths } from '@coffer/byte-tools';
import { systemRandom } from '@coffer/kernel';
import { rotation } from './keys/auto-rotation.ts';
import { backupPath, restorePaths } from './import-export/backup.path.ts';
import { cacheConfigPath } from './keys/cache-config.path.ts';
import { records } from './record-kinds.ts';
import { csrPath, setCertificatePath } from './signing/certificates.path.ts';
import { dataKeyPath } from './encryption/datakey.path.ts';
import { decryptPath, encryptPath, rewrapPath } from './encryption/encrypt.path.ts';
import { EncryptionCounts } from './encryption/encryption-counts.ts';
import { exportPath } from './import-export/export.path.ts';
import { byokExportPath, importPath, importVersionPath, wrappingKeyPath } from './import-export/import.path.ts';
import { keyConfigPath, rotatePath, softDeletePath, softRestorePath, trimPath } from './keys/key-changes.path.ts';
import { keyPath, keysPath } from './keys/keys.path.ts';
import { keysConfigPath } from './keys/keys-config.path.ts';
import { hmacPaths, signPaths, verifyPaths } from './signing/sign.path.ts';
import { importWrappingKeyPath } from './import-export/import-wrapping-key.path.ts';
import type { Transit } from './transit.ts';

/** Encrypts and signs for applications that never see the keys. */
@SecretsEngine()
export class TransitEngine implements EngineType<Transit> {
  readonly help = {
    synopsis: 'Encrypts, decrypts and signs data with keys that stay in Coffer.',
    description:
      'keys/<name> creates a key. encrypt/<name>, decrypt/<name>, sign/<name>, verify/<name> and hmac/<name> use it; ' +
      'the data is not stored. datakey/… generates keys for envelope encryption.',
  };
  readonly records = records;
  readonly paths = [
    keysPath,
    keyPath,
    keyConfigPath,
    rotatePath,
    trimPath,
    softDeletePath,
    softRestorePath,
    importPath,
    importVersionPath,
    csrPath,
    setCertificatePath,
    wrappingKeyPath,
    importWrappingKeyPath,
    byokExportPath,
    keysConfigPath,
    cacheConfigPath,
    encryptPath,
    decryptPath,
    rewrapPath,
    dataKeyPath,
    ...signPaths,
    ...verifyPaths,
    ...hmacPaths,
    exportPath,
    backupPath,
    ...restorePaths,
    ...byteToolPaths('', systemRandom),
  ];
  readonly taskTypes = [rotation.task];

  create(mount: MountContext): Transit {
    return { mount, encryptions: new EncryptionCounts(mount) };
  }
}
