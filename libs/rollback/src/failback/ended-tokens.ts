import { ENDED_TOKENS } from '@coffer/core-tokens';
import { foldName } from '@coffer/sdk';
import type { StoredObject } from './stored-report.ts';

type Listed = Pick<StoredObject, 'type' | 'name' | 'change' | 'namespace' | 'mount'>;

const isRemoval = ({ type, change }: Listed): boolean =>
  type === 'mount' ? change === 'disabled' : change === 'deleted' && (type === 'user' || type.endsWith('role'));

/** The names of a mount and of ended tokens contain the mount's path. */
function fullName({ type, namespace, mount, name }: Listed): string {
  const hasPath = type === 'mount' || type === ENDED_TOKENS;
  return hasPath ? namespace + name : namespace + mount + name;
}

/** Leaves out the ended tokens of what is itself listed as deleted or disabled: repeating that ends them. */
export function withoutImpliedEndings<T extends Listed>(objects: readonly T[]): readonly T[] {
  const removed = new Set(objects.filter(isRemoval).map((object) => foldName(fullName(object))));
  return objects.filter((object) => object.type !== ENDED_TOKENS || !removed.has(foldName(fullName(object))));
}
