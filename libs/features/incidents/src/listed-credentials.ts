/* A restore lists the keys and accounts that it has lost. No rotation ends those, so they count as valid. */
import { LEFTOVERS_PATH, storedLeftovers } from '@coffer/core-records';
import type { ParsingReader } from '@coffer/core-records';
import type { ReadRole } from './exposed-targets.ts';
import type { RoleRow, SecretRow } from './incident-report.ts';

const remedyOf = (id: string): string =>
  'a restore has lost one of its credentials, which may still be valid. Follow its remedy in ' +
  `${LEFTOVERS_PATH}, and then run "coffer delete ${LEFTOVERS_PATH}/${id}" (condition: restore-leftovers)`;

/** Keeps the row of a secret or a static role open until its entries in the list are dismissed. */
export class ListedCredentials {
  /** The IDs of the entries, by the whole path of the secret. */
  readonly #ofSecrets = new Map<string, string>();
  /** The same, by the whole path of the mount and the name of the role. */
  readonly #ofRoles = new Map<string, string>();

  static async read(reader: ParsingReader): Promise<ListedCredentials> {
    const listed = new ListedCredentials();
    for await (const [id, { type, namespace, mount, name }] of storedLeftovers(reader)) {
      if (type === 'secret-rotation') listed.#ofSecrets.set(namespace + name, id);
      if (type === 'static-role') listed.#ofRoles.set(namespace + mount + name, id);
    }
    return listed;
  }

  secretRow(row: SecretRow): SecretRow {
    const id = this.#ofSecrets.get(row.namespace + row.path);
    // A rotation that is pending has the more urgent remedy.
    if (id === undefined || row.rotation === 'pending') return row;
    return { remedy: remedyOf(id), ...row, rotation: 'unknown' };
  }

  roleRow(row: RoleRow, { mount, name }: ReadRole): RoleRow {
    const id = mount && this.#ofRoles.get(row.namespace + mount.prefix + name);
    if (id === undefined || row.status !== 'rotated') return row;
    return { remedy: remedyOf(id), ...row, status: 'manual' };
  }
}
