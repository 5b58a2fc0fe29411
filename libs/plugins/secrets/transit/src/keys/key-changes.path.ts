import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response, StorageView } from '@coffer/sdk';
import { rotation } from './auto-rotation.ts';
import { describeKey } from './describe-key.ts';
import { checkInUse, keys } from './key.ts';
import type { Key } from './key.ts';
import { changedKey } from './key-settings.ts';
import { managedKeyFields } from './managed-key-fields.ts';
import { newVersion, rotated } from './new-version.ts';
import type { Transit } from '../transit.ts';

const nameField = { name: field.name('Name of the key.', { word: true }) };

async function save(view: StorageView, name: string, key: Key): Promise<Response> {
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
    min_decryption_version: field.int('Ciphertexts of older versions are refused.'),
    min_encryption_version: field.int('Older versions do not encrypt; 0: the latest one does.'),
    deletion_allowed: field.bool('Whether the key may be removed.'),
    exportable: field.bool('The key may be read. This cannot be taken back.'),
    allow_plaintext_backup: field.bool('The key may be backed up. This cannot be taken back.'),
    auto_rotate_period: field.duration('How often the key gets another version; never if 0.'),
  },
  help: { synopsis: 'Changes what a key allows.' },
  update: {
    summary: 'Change what a key allows',
    handler: async ({ mount }: Transit, sent, { view, nowMs }): Promise<Response> => {
      const before = await presentKey(view, sent.name);
      const key = changedKey(before, sent);
      if (key.autoRotateSeconds !== before.autoRotateSeconds)
        await rotation.schedule(mount, view, sent.name, key, nowMs);
      return save(view, sent.name, key);
    },
  },
});

export const rotatePath = definePath('keys/:name/rotate', {
  fields: { ...nameField, ...managedKeyFields },
  help: { synopsis: 'Gives a key another version, which encrypts from now on.' },
  update: {
    summary: 'Rotate a key',
    handler: async ({ mount }: Transit, { name }, { view, offLoop, nowMs }): Promise<Response> => {
      const key = await keys.get(view, name);
      if (!key) throw badRequest('key not found');
      checkInUse(key);
      if (key.isImported && !key.allowsImportedRotation)
        throw badRequest(`imported key ${name} does not allow rotation within Vault`);
      const next = rotated(key, await newVersion(mount, offLoop, key));
      await rotation.schedule(mount, view, name, next, nowMs);
      return save(view, name, next);
    },
  },
});

export const trimPath = definePath('keys/:name/trim', {
  fields: { ...nameField, min_available_version: field.int('Older versions are removed for good.') },
  help: { synopsis: 'Removes old versions of a key for good.' },
  update: {
    summary: 'Remove old versions',
    handler: async (_: Transit, { name, min_available_version: least }, { view }): Promise<Response> => {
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

const markSoftDeleted = async (view: StorageView, name: string, isSoftDeleted: boolean): Promise<Response> =>
  save(view, name, { ...(await presentKey(view, name)), isSoftDeleted });

export const softDeletePath = definePath('keys/:name/soft-delete', {
  fields: nameField,
  help: { synopsis: 'Takes a key out of use until it is restored.' },
  delete: {
    summary: 'Take a key out of use',
    handler: (_: Transit, { name }, { view }) => markSoftDeleted(view, name, true),
  },
});

export const softRestorePath = definePath('keys/:name/soft-delete-restore', {
  fields: nameField,
  help: { synopsis: 'Takes a key into use again.' },
  update: {
    summary: 'Take a key into use again',
    handler: (_: Transit, { name }, { view }) => markSoftDeleted(view, name, false),
  },
});
