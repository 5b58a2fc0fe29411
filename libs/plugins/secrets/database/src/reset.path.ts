import { definePath, field, returns } from '@coffer/sdk';
import { connectionNamed, connections } from './connection.ts';
import type { Database } from './database.ts';
import { tell } from './tell.ts';
import { reloadResponse } from './responses.ts';

async function reset(database: Database, name: string, signal: AbortSignal): Promise<void> {
  database.forget(name);
  const connection = await connectionNamed(database.mount.view, name);
  if (connection.verifies) await database.ask(name, connection, signal, (driver, until) => driver.verify(until));
}

export const resetPath = definePath('reset/:name', {
  fields: { name: field.name('Name of the connection.', { word: true }) },
  help: { synopsis: 'Closes and reopens a connection.' },
  effect: 'ordinary',
  update: {
    summary: 'Reset a connection',
    response: returns.empty,
    handler: async (database: Database, { name }, { request, view }): Promise<undefined> => {
      await reset(database, name, request.signal);
      await tell(database, view, 'reset', 'reset', name);
    },
  },
});

export const reloadPath = definePath('reload/:plugin_name', {
  fields: { plugin_name: field.name('Name of the database plugin.') },
  help: { synopsis: 'Closes and reopens all connections of a plugin.' },
  effect: 'ordinary',
  update: {
    summary: 'Reload all connections of a plugin',
    response: reloadResponse,
    handler: async (database: Database, { plugin_name: plugin }, { view, request, warn }) => {
      const done: string[] = [];
      for (const name of await connections.list(view)) {
        if ((await connections.get(view, name))?.pluginName !== plugin) continue;
        try {
          await reset(database, name, request.signal);
          done.push(name);
        } catch (error) {
          warn(`failed to reload connection "${name}": ${error instanceof Error ? error.message : String(error)}`);
        }
      }
      return { data: { connections: done, count: done.length } };
    },
  },
});
