import {
  RequestError,
  badRequest,
  definePath,
  field,
  listResponse,
  managedKeyFields,
  rejectManagedKey,
  returns,
} from '@coffer/sdk';
import { extensions } from '@coffer/x509';
import { allIssuers } from './issuers.ts';
import {
  checkKeyName,
  checkedBits,
  defaultKey,
  findKey,
  keepKey,
  idsByPublicKey,
  keys,
  makeKey,
  readKey,
} from './keys.ts';
import { serialText } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { roleFields } from '../issuing/role.ts';
import { secretPem } from '../issuing/secret-form.ts';
import { readBundle } from './read-bundle.ts';
import { importKey } from './import-key.ts';
import { KMS_PATH, addManagedKey } from './managed-key.ts';
import { defaultKeyResponse, keyResponse, keysResponse } from '../responses.ts';
import { pathsOfKey } from './stored-paths.ts';

const keysPath = definePath('keys', {
  fields: {},
  help: { synopsis: 'Lists the keys.' },
  list: {
    summary: 'The keys',
    response: keysResponse,
    handler: async (_: Pki, _fields, { view }) => {
      const ids = await keys.list(view);
      const { id: defaultId } = (await defaultKey.get(view)) ?? {};
      const info = await Promise.all(
        ids.map(
          async (id) =>
            [id, { key_name: (await keys.get(view, id))?.name ?? '', is_default: id === defaultId }] as const,
        ),
      );
      return listResponse(ids, Object.fromEntries(info));
    },
  },
});

const generatePath = definePath('keys/generate/:exported', {
  fields: {
    exported: field.name('internal: never return the private key. exported: return it once. kms: use a managed key.'),
    key_name: field.string('Name of the key.', { default: '' }),
    key_type: field.string('Key type: rsa, ec, ed25519 or ml-dsa.', { default: 'rsa' }),
    key_bits: field.int('Key size in bits; 0 for the default of the key type.', { default: 0 }),
    parameter_set: roleFields.parameter_set,
    ...managedKeyFields,
  },
  help: { synopsis: 'Generates a private key for use by issuers.' },
  effect: 'ordinary',
  update: {
    summary: 'A new key',
    response: keyResponse,
    handler: async (pki: Pki, sent, context) => {
      const { view, offLoop, request, warn } = context;
      if (sent.exported === 'kms') {
        const { id, key } = await addManagedKey(pki, sent, context);
        if ((request.data.key_type && sent.key_type !== key.type) || (sent.key_bits && sent.key_bits !== key.bits))
          warn('key_type and key_bits have no effect: the managed key determines them');
        return { data: { key_id: id, key_name: key.name, key_type: key.type } };
      }
      await rejectManagedKey(pki.mount.system, sent, KMS_PATH, warn);
      if (sent.exported !== 'internal' && sent.exported !== 'exported')
        throw badRequest('the "exported" path parameter must be "internal", "exported" or "kms"');
      await checkKeyName(view, sent.key_name);
      try {
        checkedBits(sent);
      } catch (error) {
        throw badRequest(`Validation for key_type, key_bits failed: ${(error as Error).message}`);
      }
      const key = await makeKey(offLoop, sent, sent.key_name);
      const id = await keepKey(pki, view, key);
      const secret = sent.exported === 'exported' ? { private_key: secretPem(key, '') } : {};
      return { data: { key_id: id, key_name: key.name, key_type: key.type, ...secret } };
    },
  },
});

const importPath = definePath('keys/import', {
  fields: {
    pem_bundle: field.string('A private key in PEM format.', { secret: true }),
    key_name: field.string('Name of the key.', { default: '' }),
  },
  help: { synopsis: 'Imports a private key.' },
  effect: 'ordinary',
  update: {
    summary: 'Import a key',
    response: keyResponse,
    handler: async (pki: Pki, sent, context) => {
      const { view, warn } = context;
      const { pem_bundle: pem = '', key_name: name } = sent;
      if (readBundle('pem_bundle', pem).keys.length > 1)
        throw badRequest('only a single key can be present within the pem_bundle for importing');
      await checkKeyName(view, name);
      const key = readKey(pem, name);
      const known = (await idsByPublicKey(view)).get(key.publicKey);
      if (known === undefined)
        return { data: { key_id: await importKey(pki, key, context), key_name: name, key_type: key.type } };
      warn('The key already exists and keeps its name. To rename it, write key/<key_ref>.');
      const { key: kept } = await findKey(view, known);
      return { data: { key_id: known, key_name: kept.name, key_type: kept.type } };
    },
  },
});

const keyPath = definePath('key/:key_ref', {
  fields: {
    key_ref: field.name('Key ID, key name, or "default".'),
    key_name: field.string('New name of the key.', { default: '' }),
  },
  help: { synopsis: 'Reads, renames and deletes a key.' },
  storedPaths: ({ key_ref: reference }, lookup) => pathsOfKey(lookup, reference),
  read: {
    summary: 'A key, without its private part',
    response: keyResponse,
    handler: async (_: Pki, { key_ref: reference }, { view }) => {
      const { id, key } = await findKey(view, reference);
      const keyId = serialText(extensions.keyIdOf(Buffer.from(key.publicKey, 'base64')));
      const managed = key.managedKey && { managed_key_id: key.managedKey.id, managed_key_name: key.managedKey.name };
      return { data: { key_id: id, key_name: key.name, key_type: key.type, subject_key_id: keyId, ...managed } };
    },
  },
  update: {
    summary: 'Rename a key',
    response: keyResponse,
    handler: async (_: Pki, { key_ref: reference, key_name: name }, { view }) => {
      const { id, key } = await findKey(view, reference);
      await checkKeyName(view, name, id);
      keys.put(view, id, { ...key, name });
      return { data: { key_id: id, key_name: name, key_type: key.type } };
    },
  },
  delete: {
    summary: 'Delete a key that no issuer uses',
    response: returns.empty,
    handler: async (_: Pki, { key_ref: reference }, { view }) => {
      const found = await findKey(view, reference).catch((error: unknown) => {
        if (!(error instanceof RequestError)) throw error;
      });
      if (!found) return undefined;
      const user = (await allIssuers(view)).find(({ issuer }) => issuer.keyId === found.id);
      if (user) throw badRequest(`Failed to Delete Key.  Key in Use by Issuer: ${user.id}`);
      keys.delete(view, found.id);
      if ((await defaultKey.get(view))?.id !== found.id) return undefined;
      defaultKey.put(view, { id: '' });
      return { warnings: [`Deleted key ${found.id}, which was the default: there is none now.`] };
    },
  },
});

const configPath = definePath('config/keys', {
  fields: { default: field.string('Key to use when a request specifies none.') },
  help: { synopsis: 'Configures the default key.' },
  read: {
    summary: 'The default',
    response: defaultKeyResponse,
    handler: async (_: Pki, _fields, { view }) => ({
      data: { default: (await defaultKey.get(view))?.id ?? '' },
    }),
  },
  update: {
    summary: 'Set the default',
    response: defaultKeyResponse,
    handler: async (_: Pki, { default: reference = '' }, { view }) => {
      if (reference === '' || reference === 'default')
        throw badRequest("Invalid key specification; must be non-empty and can't be 'default'.");
      const found = await findKey(view, reference).catch((error: unknown) => {
        if (!(error instanceof RequestError)) throw error;
        throw badRequest(`Error resolving issuer reference: ${error.message}`);
      });
      defaultKey.put(view, { id: found.id });
      return { data: { default: found.id } };
    },
  },
});

export const keyPaths = [keysPath, generatePath, importPath, keyPath, configPath];
