import {
  badRequest,
  definePath,
  field,
  isBlank,
  listPath,
  managedKeyFields,
  rejectManagedKey,
  returns,
} from '@coffer/sdk';
import type { ManagedKeySelector } from '@coffer/sdk';
import { decodeBase64 } from '@coffer/byte-tools';
import { rotation } from './auto-rotation.ts';
import { describeKey } from './describe-key.ts';
import { keys } from './key.ts';
import type { Key } from './key.ts';
import { KEY_TYPE_NAMES, MANAGED_KEY } from './key-types.ts';
import { MANAGED_TYPE, checkManagedSettings, usesManagedKey, withManagedVersion } from './managed-key.ts';
import { checkWish, newKey } from './new-key.ts';
import type { KeyWish } from './new-key.ts';
import type { Transit } from '../transit.ts';
import { keyResponse } from '../responses.ts';

/** Of types that have several. */
export const parameterSetField = field.string(
  'Parameter set for ml-dsa (44, 65, 87), ml-kem (512, 768, 1024) or slh-dsa.',
);

const NO_HYBRID = { noEffect: 'hybrid keys are not supported' };

/** The settings of a key, by the fields that send them. */
const SETTING_NAMES: Readonly<Record<string, keyof KeyWish>> = {
  parameter_set: 'parameterSet',
  key_size: 'hmacKeyBytes',
  derived: 'isDerived',
  convergent_encryption: 'isConvergent',
  exportable: 'isExportable',
  allow_plaintext_backup: 'allowsPlaintextBackup',
  auto_rotate_period: 'autoRotateSeconds',
};

export const keysPath = listPath('keys', keys, 'Lists the keys.', 'The keys');

/**
 * Creating a key again succeeds only if the key is what the request would have created: the client goes on to use it
 * as that. Its settings may have been changed since, so those that the request leaves off are not compared.
 *
 * @throws RequestError `bad-request`
 */
function checkSameKey(name: string, key: Key, wish: KeyWish, selector: ManagedKeySelector): void {
  if (key.type !== wish.type)
    throw badRequest(
      `key ${name} already exists with another type than ${wish.type}: choose another name, or send type=${key.type}`,
    );
  const differing = Object.entries(SETTING_NAMES)
    .filter(([, setting]) => Boolean(wish[setting]) && wish[setting] !== key[setting])
    .map(([sentName]) => sentName);
  if (differing.length > 0)
    throw badRequest(
      `key ${name} already exists with other settings (${differing.join(', ')}): ` +
        `choose another name, or write keys/${name}/config`,
    );
  const namesManagedKey = Boolean(selector.managed_key_name) || Boolean(selector.managed_key_id);
  if (key.type === MANAGED_KEY && namesManagedKey && !usesManagedKey(key, selector))
    throw badRequest(
      `key ${name} already exists, and does not use the managed key in managed_key_name or managed_key_id: choose another name, or send that field to keys/${name}/rotate`,
    );
}

export const keyPath = definePath('keys/:name', {
  fields: {
    name: field.name('Name of the key.', { word: true }),
    type: field.string('Key type, which determines the algorithm and the supported operations.', {
      default: 'aes256-gcm96',
      allowedValues: [...KEY_TYPE_NAMES, MANAGED_KEY],
    }),
    parameter_set: parameterSetField,
    key_size: field.int('Key size in bytes, for type hmac.', { default: 0 }),
    derived: field.bool('Enable key derivation: each request uses a key derived from its context.', { default: false }),
    convergent_encryption: field.bool(
      'Produce the same ciphertext for the same plaintext and context. Requires derived.',
      { default: false },
    ),
    exportable: field.bool('Allow exporting the key. Cannot be disabled again.', { default: false }),
    allow_plaintext_backup: field.bool('Allow plaintext backups of the key. Cannot be disabled again.', {
      default: false,
    }),
    auto_rotate_period: field.duration('Interval of automatic rotation; 0 disables it.', { default: 0 }),
    context: field.string('Base64-encoded context for which to return the public key of a derived key.', {
      usedBy: ['read'],
    }),
    hybrid_key_type_ec: field.string('Elliptic curve part of a hybrid key.', NO_HYBRID),
    hybrid_key_type_pqc: field.string('Post-quantum part of a hybrid key.', NO_HYBRID),
    ...managedKeyFields,
  },
  help: { synopsis: 'Creates, reads and deletes keys.' },
  read: {
    summary: 'A key, without its secret material',
    response: keyResponse,
    handler: async (_: Transit, { name, context }, { view }) => {
      const key = await keys.get(view, name);
      return key && { data: await describeKey(name, key, decodeBase64(context ?? '', 'context: ')) };
    },
  },
  update: {
    summary: 'Create a key; an existing key is left unchanged',
    effect: 'ordinary',
    response: keyResponse,
    handler: async ({ mount }: Transit, sent, { view, offLoop, nowMs, warn, request }) => {
      const { name } = sent;
      const before = await keys.get(view, name);
      // Only what the request sends is compared with an existing key.
      const type = before && isBlank(request.data.type) ? before.type : sent.type;
      const parameterSet = sent.parameter_set ?? (type === before?.type ? before.parameterSet : undefined);
      const wish = {
        type,
        ...(parameterSet === undefined ? {} : { parameterSet }),
        hmacKeyBytes: sent.key_size,
        isDerived: sent.derived,
        isConvergent: sent.convergent_encryption,
        isExportable: sent.exportable,
        allowsPlaintextBackup: sent.allow_plaintext_backup,
        autoRotateSeconds: sent.auto_rotate_period,
      };
      const isManaged = wish.type === MANAGED_KEY;
      if (isManaged) checkManagedSettings(wish);
      else {
        checkWish(wish);
        await rejectManagedKey(mount.system, sent, MANAGED_TYPE, warn);
      }
      if (before) {
        checkSameKey(name, before, wish, sent);
        return { data: await describeKey(name, before) };
      }
      const key = await (isManaged ? withManagedVersion(mount, view, sent) : newKey(mount, offLoop, wish));
      keys.put(view, name, key);
      await rotation.schedule(mount, view, name, key, nowMs);
      return { data: await describeKey(name, key) };
    },
  },
  delete: {
    summary: 'Delete a key permanently; requires deletion_allowed',
    response: returns.empty,
    handler: async ({ mount }: Transit, { name }, { view }): Promise<undefined> => {
      const key = await keys.get(view, name);
      if (!key) throw badRequest(`error deleting policy ${name}: could not delete key; not found`);
      if (!key.allowsDeletion) throw badRequest(`error deleting policy ${name}: deletion is not allowed for this key`);
      keys.delete(view, name);
      await rotation.task.cancel(mount, view, name);
    },
  },
});
