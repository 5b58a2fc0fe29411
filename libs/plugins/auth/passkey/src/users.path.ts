import {
  RequestError,
  applyTokenFields,
  definePath,
  describeTokenParameters,
  field,
  listPath,
  listResponse,
  returns,
  tokenFields,
} from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { PasskeyMount } from './passkey-mount.ts';
import { deleteUser, putUser, users } from './user.ts';
import type { Passkey } from './user.ts';

const HANDLE_BYTES = 32;

const userName = field.name('Name of the user.', { spelling: 'folded' });

const usersPath = listPath('users', users, 'Lists the users.', 'List the users');

const userPath = definePath('users/:name', {
  fields: { name: userName, ...tokenFields },
  help: {
    synopsis: 'Creates, reads, updates and deletes a user.',
    description: 'A user needs a passkey to log in. users/<name>/enrolment creates an invitation to register one.',
  },
  exists: (_: PasskeyMount, { name }, { view }) => users.has(view, name),
  read: {
    summary: 'Read a user',
    handler: async (_: PasskeyMount, { name }, { view }): Promise<Response | undefined> => {
      const user = await users.get(view, name);
      return user && { data: { passkeys: user.passkeys.length, ...describeTokenParameters(user.parameters) } };
    },
  },
  update: {
    summary: 'Create or update a user',
    response: returns.empty,
    handler: async ({ mount }: PasskeyMount, { name, ...sent }, { view }): Promise<undefined> => {
      const before = await users.get(view, name);
      putUser(view, name, {
        handle: before?.handle ?? Buffer.from(mount.random.bytes(HANDLE_BYTES)).toString('base64url'),
        passkeys: before?.passkeys ?? [],
        parameters: applyTokenFields(sent, before?.parameters),
      });
    },
  },
  delete: {
    summary: 'Delete a user and their passkeys',
    response: returns.empty,
    handler: async (_: PasskeyMount, { name }, { view }): Promise<undefined> => {
      const user = await users.get(view, name);
      if (user) deleteUser(view, name, user);
    },
  },
});

const shown = ({ name, isSynced, createdMs, usedMs }: Passkey): Record<string, unknown> => ({
  name,
  synced: isSynced,
  creation_time: new Date(createdMs).toISOString(),
  last_used_time: usedMs === 0 ? null : new Date(usedMs).toISOString(),
});

const passkeysPath = definePath('users/:name/passkeys', {
  fields: { name: userName },
  help: { synopsis: 'Lists the passkeys of a user.' },
  list: {
    summary: 'List the IDs and names of the passkeys',
    handler: async (_: PasskeyMount, { name }, { view }): Promise<Response | undefined> => {
      const { passkeys = [] } = (await users.get(view, name)) ?? {};
      const infos = Object.fromEntries(passkeys.map((passkey) => [passkey.id, shown(passkey)]));
      return listResponse(
        passkeys.map(({ id }) => id),
        infos,
      );
    },
  },
});

const passkeyPath = definePath('users/:name/passkeys/:id', {
  fields: { name: userName, id: field.name('ID of the passkey.') },
  help: { synopsis: 'Reads and deletes a passkey.' },
  read: {
    summary: 'Read a passkey',
    handler: async (_: PasskeyMount, { name, id }, { view }): Promise<Response | undefined> => {
      const found = (await users.get(view, name))?.passkeys.find((passkey) => passkey.id === id);
      return found && { data: shown(found) };
    },
  },
  delete: {
    summary: 'Delete a passkey; its tokens can no longer be renewed',
    response: returns.empty,
    handler: async (_: PasskeyMount, { name, id }, { view }): Promise<undefined> => {
      const user = await users.get(view, name);
      if (!user) throw new RequestError('not-found');
      users.put(view, name, { ...user, passkeys: user.passkeys.filter((passkey) => passkey.id !== id) });
    },
  },
});

export const userPaths = [usersPath, userPath, passkeysPath, passkeyPath];
