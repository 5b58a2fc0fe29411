import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ApiClient } from '@coffer/api-client';
import type { SourceSeal } from './auto-unseal.ts';
import { isBoltFile } from './bolt-file.ts';
import { openFileStorage } from './file-storage.ts';
import { KEYRING, OldBarrier } from './old-barrier.ts';
import type { AskShare } from './old-barrier.ts';
import { openRaftDatabase } from './raft-database.ts';
import { RawSource } from './raw-source.ts';
import { SnapshotSource } from './snapshot-source.ts';
import { SourceError } from './source-error.ts';
import type { Source } from './source.ts';
import type { StoredEntries } from './stored-entries.ts';

/** A Raft snapshot, or the data directory or `vault.db` of a stopped node, with the means to decrypt it. */
interface SourceOnDisk {
  readonly file: string;
  readonly share: AskShare;
  /** For a source with auto-unseal. */
  readonly seals?: readonly SourceSeal[];
}

/** Where data comes from: files, a snapshot that is open already, or a running server with `sys/raw`. */
export type ImportSource = SourceOnDisk | { readonly snapshot: SnapshotSource } | { readonly server: ApiClient };

/** Below this, each release that has run on the storage leaves an entry. */
const VERSIONS = 'core/versions/';
/** The newest major version of Vault and OpenBao whose storage is known. */
const MAJOR_MAX = 2;

/**
 * Of a running server, it lists only `core/`, which identifies it. `Source.running` lists the rest.
 *
 * @throws SourceError, and what the file system throws for a file that cannot be read
 */
export async function openSource(from: ImportSource): Promise<Source> {
  const source =
    'snapshot' in from
      ? from.snapshot
      : await ('file' in from ? openOnDisk(from) : RawSource.open(from.server, 'core/'));
  const versions = source.keys.filter((key) => key.startsWith(VERSIONS)).map((key) => key.slice(VERSIONS.length));
  const newer = versions.find((version) => Number.parseInt(version, 10) > MAJOR_MAX);
  if (newer === undefined) return source;
  await source.close();
  throw new SourceError(
    'unreadable',
    `the source has a newer storage version: release ${newer} wrote it, and this Coffer reads releases up to ` +
      `${String(MAJOR_MAX)}.x. Upgrade Coffer`,
  );
}

async function openOnDisk({ file, share, seals }: SourceOnDisk): Promise<Source> {
  const stored = await storedAt(file);
  if (!stored) return SnapshotSource.open(file, share, seals);
  try {
    const barrier = await OldBarrier.open((key) => stored.read(key), share, seals, 'data directory');
    return {
      keys: stored.keys,
      ...(stored.index === undefined ? {} : { index: stored.index }),
      get: async (key) => {
        if (key === KEYRING) return barrier.keyringSettings;
        const value = await stored.read(key);
        return value && barrier.decrypt(key, value);
      },
      close: () => stored.close(),
    };
  } catch (error) {
    await stored.close();
    throw error;
  }
}

/** @returns undefined for a snapshot */
async function storedAt(path: string): Promise<StoredEntries | undefined> {
  if (!(await stat(path)).isDirectory()) return (await isBoltFile(path)) ? openRaftDatabase(path) : undefined;
  if (existsSync(join(path, 'vault.db'))) return openRaftDatabase(join(path, 'vault.db'));
  if (existsSync(join(path, 'core/_keyring'))) return openFileStorage(path);
  throw new SourceError(
    'unreadable',
    `${path} is not a data directory of Vault: expected vault.db (Raft storage) or core/_keyring (file storage) in it`,
  );
}
