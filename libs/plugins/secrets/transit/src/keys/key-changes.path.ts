import { badRequest, definePath, field, managedKeyFields, rejectManagedKey } from '@coffer/sdk';
import type { ResponseOf, StorageView } from '@coffer/sdk';
import { rotation } from './auto-rotation.ts';
import { describeKey } from './describe-key.ts';
import { checkInUse, keys } from './key.ts';
import type { Key } from './key.ts';
import { changedKey } from './key-settings.ts';
import { MANAGED_TYPE, checkManagedSettings, withManagedVersion } from './managed-key.ts';
import { newVersion, rotated } from './new-version.ts';
import type { Transit } from '../transit.ts';
import { keyResponse } from '../responses.ts';

const nameField = { name: field.name('Name of the key.', { word: true }) };

async function save(view: StorageView, name: string, key: Key): Promise<ResponseOf<typeof keyResponse>> {
  keys.put(view, name, key);
  return { data: await describeKey(name, key) };
}

/** @throws RequestError */
async function presentKey(view: StorageView, name: string): Promise<Key> {
  const key = await keys.get(view, name);
  if (!key) throw badRequest(`no existing key named ${name} could be found`);
  return key;
}

export const keyConfigPath = definePath('keys/:name/config', {
  fields: {
    ...nameField,
    min_decryption_version: field.int('Minimum key version allowed for decryption and verification.'),
    min_encryption_version: field.int('Minimum key version allowed for encryption and signing; 0 for the latest.', {
      // Terraform's provider sends this spelling when it creates a key.
      aliases: ['min_encryption_versoin'],
    }),
    deletion_allowed: field.bool('Allow deleting the key.'),
    exportable: field.bool('Allow exporting the key. Cannot be disabled again.'),
    allow_plaintext_backup: field.bool('Allow plaintext backups of the key. Cannot be disabled again.'),
    auto_rotate_period: field.duration('Interval of automatic rotation; 0 disables it.'),
  },
  help: { synopsis: 'Configures a key.' },
  // A client that edits what it read from `keys/:name` sends it here.
  toleratedParameters: (data) => (Object.hasOwn(data, 'latest_version') ? ['min_available_version'] : []),
  target: (_: Transit, { name }, { view }) => keys.has(view, name),
  update: {
    summary: 'Update the configuration of a key',
    comparedPaths: ({ name }) => [`keys/${name}`],
    response: keyResponse,
    handler: async ({ mount }: Transit, sent, { view, nowMs }) => {
      const before = await presentKey(view, sent.name);
      const key = changedKey(before, sent);
      if (key.managedType) checkManagedSettings(key);
      if (key.autoRotateSeconds !== before.autoRotateSeconds)
        await rotation.schedule(mount, view, sent.name, key, nowMs);
      return save(view, sent.name, key);
    },
  },
});

export const rotatePath = definePath('keys/:name/rotate', {
  fields: { ...nameField, ...managedKeyFields },
  help: { synopsis: 'Creates a new key version, which is used for encryption from now on.' },
  effect: 'irreversible',
  target: false,
  update: {
    summary: 'Rotate a key',
    response: keyResponse,
    handler: async ({ mount }: Transit, sent, { view, offLoop, nowMs, warn }) => {
      const { name } = sent;
      const key = await keys.get(view, name);
      if (!key) throw badRequest('key not found');
      checkInUse(key);
      if (key.managedType) return save(view, name, await withManagedVersion(mount, view, sent, key));
      await rejectManagedKey(mount.system, sent, MANAGED_TYPE, warn);
      if (key.isImported && !key.allowsImportedRotation)
        throw badRequest(`imported key ${name} does not allow rotation within Vault`);
      const next = rotated(key, await newVersion(mount, offLoop, key));
      await rotation.schedule(mount, view, name, next, nowMs);
      return save(view, name, next);
    },
  },
});

export const trimPath = definePath('keys/:name/trim', {
  fields: {
    ...nameField,
    min_available_version: field.int('Oldest version to keep. Older versions are deleted permanently.'),
  },
  help: { synopsis: 'Permanently deletes old versions of a key.' },
  target: (_: Transit, { name }, { view }) => keys.has(view, name),
  update: {
    summary: 'Trim old versions',
    response: keyResponse,
    handler: async (_: Transit, { name, min_available_version: least }, { view }) => {
      if (least === undefined) throw badRequest('missing min_available_version');
      const key = await keys.get(view, name);
      if (!key) throw badRequest('invalid key name');
      if (least < key.minAvailableVersion) throw badRequest('minimum available version cannot be decremented');
      if (key.minEncryptionVersion === 0)
        throw badRequest('minimum available version cannot be set when minimum encryption version is not set');
      if (least > key.minEncryptionVersion)
        throw badRequest('minimum available version cannot be greater than minmum encryption version');
      if (least > key.minDecryptionVersion)
        throw badRequest('minimum available version cannot be greater than minimum decryption version');
      if (least < 1) throw badRequest('minimum available version should be positive');
      const kept = Object.entries(key.versions).filter(([number]) => Number(number) >= least);
      return save(view, name, { ...key, minAvailableVersion: least, versions: Object.fromEntries(kept) });
    },
  },
});

const markSoftDeleted = async (
  view: StorageView,
  name: string,
  isSoftDeleted: boolean,
): Promise<ResponseOf<typeof keyResponse>> => save(view, name, { ...(await presentKey(view, name)), isSoftDeleted });

export const softDeletePath = definePath('keys/:name/soft-delete', {
  fields: nameField,
  help: { synopsis: 'Soft-deletes a key: it cannot be used until it is restored.' },
  target: (_: Transit, { name }, { view }) => keys.has(view, name),
  delete: {
    summary: 'Soft-delete a key',
    response: keyResponse,
    handler: (_: Transit, { name }, { view }) => markSoftDeleted(view, name, true),
  },
});

export const softRestorePath = definePath('keys/:name/soft-delete-restore', {
  fields: nameField,
  help: { synopsis: 'Restores a soft-deleted key.' },
  target: (_: Transit, { name }, { view }) => keys.has(view, name),
  update: {
    summary: 'Restore a soft-deleted key',
    response: keyResponse,
    handler: (_: Transit, { name }, { view }) => markSoftDeleted(view, name, false),
  },
});
