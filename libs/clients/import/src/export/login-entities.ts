import type { FoundObject } from './read-objects.ts';
import { itemsOf } from './sources.ts';

const isEmpty = (value: unknown): boolean => Object.keys(value ?? {}).length === 0;

/** Equal for the same metadata in the same mount, whatever the order of its keys. */
const metadataKey = (mount: string, metadata: unknown): string =>
  JSON.stringify([mount, ...Object.entries(metadata ?? {}).sort()]);

/**
 * Finds the entities that are as a first login creates them: with a generated name, one alias, and no rights of their
 * own. They are no configuration, unless another object refers to them.
 */
export function entitiesFromLogins(objects: readonly FoundObject[]): ReadonlySet<FoundObject> {
  // A login copies the `alias_metadata` of its role to the alias.
  const copied = new Set(
    objects.map(({ namespace, mount, data }) => metadataKey(namespace + mount, data.alias_metadata)),
  );
  const isFromLogin = ({ kind, namespace, data }: FoundObject): boolean => {
    if (kind !== 'identity/entity/id/' || !/^entity[_-][0-9a-f]{8}/.test(String(data.name))) return false;
    if (!isEmpty(data.policies) || !isEmpty(data.metadata) || data.disabled || data.external_id) return false;
    const [alias, ...others] = itemsOf(data.aliases);
    if (!alias || others.length > 0 || alias.external_id) return false;
    const metadata = alias.custom_metadata;
    return isEmpty(metadata) || copied.has(metadataKey(namespace + String(alias.mount_path), metadata));
  };
  return new Set(objects.filter(isFromLogin));
}
