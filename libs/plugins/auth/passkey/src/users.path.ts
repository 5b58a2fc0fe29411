import {
  RequestError,
  applyTokenFields,
  definePath,
  describeTokenParameters,
  field,
  listPath,
  listResponse,
  tokenFields,
} from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { PasskeyMount } from './passkey-mount.ts';
import { deleteUser, putUser, users } from './user.ts';
import type { Passkey } from './user.ts';

const HANDLE_BYTES = 32;

const userName = field.name('Name of the user.', { spelling: 'folded' });

const usersPath = listPath('users', users, 'Lists the users.', 'The names of the users');

const userPath = definePath('users/:name', {
  fields: { name: userName, ...tokenFields },
  help: {
    synopsis: 'Makes, shows, changes and removes a user.',
    description: 'A user is let in once he has a passkey: users/<name>/enrolment invites him to make one.',
  },
  exists: (_: PasskeyMount, { name }, { view }) => users.has(view, name),
  read: {
    summary: 'A user',
    handler: async (_: PasskeyMount, { name }, { view }): Promise<Response | undefined> => {
      const user = await users.get(view, name);
      return user && { data: { passkeys: user.passkeys.length, ...describeTokenParameters(user.parameters) } };
    },
  },
  update: {
    summary: 'Make or change a user',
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
    summary: 'Remove a user with his passkeys',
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
    summary: 'The ids of the passkeys, and what they are called',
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
  fields: { name: userName, id: field.name('Id of the passkey.') },
  help: { synopsis: 'Shows and removes a passkey.' },
  read: {
    summary: 'A passkey',
    handler: async (_: PasskeyMount, { name, id }, { view }): Promise<Response | undefined> => {
      const found = (await users.get(view, name))?.passkeys.find((passkey) => passkey.id === id);
      return found && { data: shown(found) };
    },
  },
  delete: {
    summary: 'Remove a passkey: nobody logs in with it any more, and tokens that it got are not renewed',
    handler: async (_: PasskeyMount, { name, id }, { view }): Promise<undefined> => {
      const user = await users.get(view, name);
      if (!user) throw new RequestError('not-found');
      users.put(view, name, { ...user, passkeys: user.passkeys.filter((passkey) => passkey.id !== id) });
    },
  },
});

export const userPaths = [usersPath, userPath, passkeysPath, passkeyPath];
