import { pathsOf } from '../stored-namespaces.ts';
import { objectsAt, textsOf } from './change.ts';
import type { Find } from './change.ts';

/** Finds the database roles and static roles whose statements the engine no longer runs. */
export const faultyDatabaseRoles: Find = async function* (namespace, { reader }) {
  for (const mount of pathsOf(namespace.engines, 'database')) {
    const { credentialFault } = await import('@coffer/engine-database');
    for (const folder of ['roles/', 'static-roles/'])
      for await (const [path, role] of objectsAt(reader, mount + folder)) {
        const connection = await reader.readOptional(`${mount}config/${String(role.db_name)}`);
        if (!connection) continue;
        const detail = credentialFault(String(connection.plugin_name), {
          creation_statements: textsOf(role.creation_statements),
          revocation_statements: textsOf(role.revocation_statements),
          rotation_statements: textsOf(role.rotation_statements),
          credential_type: typeof role.credential_type === 'string' ? role.credential_type : undefined,
        });
        if (detail !== undefined) yield { path, detail };
      }
  }
};
