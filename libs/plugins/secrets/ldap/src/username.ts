import { userNameBy } from '@coffer/name-template';
import type { MountContext } from '@coffer/sdk';
import type { Role } from './role.ts';

const TEMPLATE = 'v_{{.DisplayName}}_{{.RoleName}}_{{random 10}}_{{unix_time}}';

/** A name for a new account. @throws RequestError for a template that makes none */
export function newUsername(
  { usernameTemplate }: Role,
  parts: { readonly DisplayName: string; readonly RoleName: string },
  world: Pick<MountContext, 'clock' | 'random'>,
): string {
  return userNameBy(usernameTemplate || TEMPLATE, parts, world);
}
