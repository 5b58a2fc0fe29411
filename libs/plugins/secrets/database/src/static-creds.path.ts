import { describeRotation, nextChangeOf } from '@coffer/schedule';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { connectionForRole } from './connection.ts';
import type { Database } from './database.ts';
import { staticRoles } from './static-role.ts';
import type { StaticRole } from './static-role.ts';
import { staticCredsResponse } from './responses.ts';

/** @throws RequestError `bad-request` if the role's credentials cannot be returned */
export async function requireReadable(view: ReadableView, name: string, role: StaticRole): Promise<void> {
  await connectionForRole(view, role.dbName, name);
  if (role.password === '')
    throw badRequest(`the password of "${name}" is not known until its first rotation: write rotate-role/${name}`);
}

export const staticCredsPath = definePath('static-creds/:name', {
  fields: { name: field.name('Name of the static role.', { word: true }) },
  help: { synopsis: 'Returns the current credentials of a static role.' },
  read: {
    summary: 'Username, password and time until the next rotation',
    response: staticCredsResponse,
    handler: async (_: Database, { name }, { view, nowMs }) => {
      const role = await staticRoles.get(view, name);
      if (!role) throw badRequest(`unknown role: ${name}`);
      await requireReadable(view, name, role);
      const { username, password, changedMs, rotation } = role;
      return {
        data: {
          username,
          password,
          ttl: Math.max(0, Math.round((nextChangeOf(role, nowMs) - nowMs) / 1000)),
          last_vault_rotation: changedMs === undefined ? null : new Date(changedMs).toISOString(),
          ...describeRotation(rotation),
        },
      };
    },
  },
});
