/* Puts the paths of objects in place of their IDs and accessors, which differ between two clusters. */
import type { Data } from '../verify/objects.ts';
import { KINDS } from './kinds.ts';
import { mapTexts } from './map-texts.ts';
import type { FoundObject } from './read-objects.ts';

const OIDC_CLIENTS = 'allowed_client_ids';

/** Lists of IDs whose order means nothing. */
const ID_SETS: readonly string[] = [
  ...['member_entity_ids', 'member_group_ids', 'entity_ids', 'group_ids', 'identity_entity_ids', 'identity_group_ids'],
  ...['mfa_method_ids', 'auth_method_accessors', 'aliases', OIDC_CLIENTS],
];

/** Fields that hold IDs, and nothing else unless it is a name. */
const ID_FIELDS: ReadonlySet<string> = new Set([
  ...ID_SETS,
  ...['mount_accessor', 'alias_mount_accessor', 'accessor', 'delegated_auth_accessors', 'access_grant_principal'],
  ...['entity_id', 'scim_client_id', 'default', 'issuer_ref', 'manual_chain', 'key_id', 'managed_key_id'],
]);

/** Fields whose text may have IDs in it, such as the accessor in `{{identity.entity.aliases.ACCESSOR.name}}`. */
const TEXT_FIELD = /^(policy|allowed_\w+|default_\w+|username_format|\w*template)$/;

/** What follows the dot is the ID of a child namespace, which belongs to the ID, or a field in a template. */
const ID = /\b([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|auth_[\w-]+_[0-9a-f]{8})\b(\.\w+)?/g;

/** An object's settings, with names. */
export interface Named {
  readonly settings: Data;
  /** The paths of the objects that it refers to. */
  readonly references: readonly string[];
  /** Whether it has an ID of an object that was not read, or that no longer exists. */
  readonly hasUnknownId: boolean;
}

export class Names {
  readonly #paths = new Map<string, string>();
  /** People may choose a client ID, so it counts only in its own namespace, and only where clients are listed. */
  readonly #clientPaths = new Map<string, string>();

  constructor(objects: readonly FoundObject[]) {
    for (const { kind, namespace, path, data } of objects) {
      const id = data[KINDS[kind]?.idField ?? ''];
      if (typeof id !== 'string') continue;
      if (kind.startsWith('identity/oidc/')) this.#clientPaths.set(`${namespace} ${id}`, path);
      else this.#paths.set(id, path);
    }
  }

  apply(namespace: string, settings: Data): Named {
    const references: string[] = [];
    let hasUnknownId = false;
    const noted = (path: string | undefined, isId: boolean): string | undefined => {
      if (path === undefined) hasUnknownId ||= isId;
      else references.push(path);
      return path;
    };
    const pathOf = (id: string): string | undefined => noted(this.#paths.get(id), id.search(ID) >= 0);
    const named = mapTexts(settings, (text, field) => {
      if (field === OIDC_CLIENTS) return noted(this.#clientPaths.get(`${namespace} ${text}`), text !== '*') ?? text;
      if (ID_FIELDS.has(field)) return pathOf(text) ?? text;
      if (!TEXT_FIELD.test(field)) return text;
      // A text that only looks like a name must not hide the removal of an ID.
      return text.replaceAll('<id of ', '<<id of ').replaceAll(ID, (whole, id: string, suffix: string = '') => {
        const isWhole = this.#paths.has(whole);
        const path = pathOf(isWhole ? whole : id);
        return path === undefined ? whole : `<id of ${path}>${isWhole ? '' : suffix}`;
      });
    }) as Data;
    return { settings: withSortedSets(named), references, hasUnknownId };
  }
}

function withSortedSets(settings: Data): Data {
  const byText = (a: unknown, b: unknown): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
  const fields = Object.entries(settings).map(([field, value]): [string, unknown] =>
    ID_SETS.includes(field) && Array.isArray(value) ? [field, value.toSorted(byText)] : [field, value],
  );
  return Object.fromEntries(fields);
}
