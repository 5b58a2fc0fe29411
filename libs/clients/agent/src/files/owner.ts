import { TemplateError } from '@coffer/go-template';
import { accountId } from '@coffer/kernel';

/**
 * The number of a user or a group, by its name or as a number.
 *
 * @throws TemplateError for a name that this machine does not know: a mistake of the operator
 */
export function idOf(kind: 'user' | 'group', name: string | undefined): number | undefined {
  if (name === undefined || name === '') return undefined;
  const id = accountId(kind, name);
  if (id === undefined) throw new TemplateError(`${kind} "${name}" does not exist on this machine`);
  return id;
}
