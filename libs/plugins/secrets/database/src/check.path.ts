import { badRequest, definePath, field, returns } from '@coffer/sdk';
import { connectionNamed } from './connection.ts';
import type { Database } from './database.ts';

export const checkPath = definePath('check/:name', {
  fields: { name: field.name('Name of the connection.', { word: true }) },
  help: { synopsis: "Tests that the database is reachable and accepts the connection's credentials. Changes nothing." },
  effect: 'ordinary',
  update: {
    summary: 'Test a connection',
    response: returns.empty,
    handler: async (database: Database, { name }, { request, view }): Promise<undefined> => {
      const connection = await connectionNamed(view, name);
      if (connection.details.self_managed)
        throw badRequest(`the connection "${name}" is self_managed: it has no credentials to test`);
      await database.check(await database.fallbacks.resolve(connection, name), request.signal);
    },
  },
});
