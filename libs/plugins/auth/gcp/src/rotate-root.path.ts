import { RetiredCredentials, defineRootRotation } from '@coffer/schedule';
import type { RotationContext, StoreCredential } from '@coffer/schedule';
import { badRequest, defineIntent, definePath, defineTask } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { parseAccountKey } from './account-key.ts';
import { configOf, configs } from './config.ts';
import type { GcpMount } from './gcp-mount.ts';

export interface KeyName {
  readonly email: string;
  readonly keyId: string;
}

/** Deletes a key, unless the mount uses it. */
async function deleteKey(gcp: GcpMount, { email, keyId }: KeyName, signal: AbortSignal): Promise<void> {
  const config = await configOf(gcp.mount.view);
  if (config.key?.private_key_id !== keyId) await (await gcp.api(config, signal)).deleteKey(email, keyId);
}

/** Deletes a key that was created but not stored. */
export const creatingKey = defineIntent('account-key', { undo: deleteKey });

/** Authenticates with the new key, so the former one stays until Google accepts that. */
export const deletingFormerKey = defineTask('former-key', {
  work: 'maintenance',
  run: async (gcp: GcpMount, name: string, { signal }) => {
    const [keyId = '', email = ''] = name.split('/');
    await gcp.mount.system.replicated?.();
    return deleteKey(gcp, { email, keyId }, signal);
  },
});

/** @returns a step that returns the ID of the new key. @throws RequestError */
async function createKey(gcp: GcpMount, { outside }: RotationContext): Promise<StoreCredential<string>> {
  const { mount } = gcp;
  const { key, former } = await outside(creatingKey, async (begin, signal) => {
    await gcp.fallbacks.restore();
    const config = await configOf(mount.view);
    if (!config.key) throw badRequest('config has no credentials to rotate');
    const { client_email: email, private_key_id: keyId } = config.key;
    const created = parseAccountKey(await (await gcp.api(config, signal)).createKey(email));
    // Google chooses the ID, so the intent cannot come first. Nobody holds a key that is lost before this.
    await begin({ email, keyId: created.private_key_id });
    return { key: created, former: { email, keyId } };
  });
  return async (view) => {
    const config = await configOf(view);
    if (config.key?.private_key_id !== former.keyId)
      throw badRequest('rotation canceled: credentials changed during the rotation');
    configs.put(view, { ...config, key });
    await new RetiredCredentials(mount, view).add(former.keyId, key.private_key_id);
    await deletingFormerKey.at(mount, view, `${former.keyId}/${former.email}`, mount.clock.nowMs());
    return key.private_key_id;
  };
}

export const rootRotation = defineRootRotation({
  configOf,
  credential: 'credentials',
  hasCredential: ({ key }) => key !== undefined,
  rotate: createKey,
});

export const rotateRootPath = definePath('config/rotate-root', {
  fields: {},
  help: { synopsis: 'Rotates the service account key of the mount. The new private key is never returned.' },
  effect: 'irreversible',
  update: {
    summary: 'Rotate the service account key',
    handler: async (gcp: GcpMount, _fields, context): Promise<Response> => {
      const store = await createKey(gcp, context);
      return { data: { private_key_id: await store(context.view) } };
    },
  },
});
