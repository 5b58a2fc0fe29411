import type { ReactElement } from 'react';
import { isNameOf } from '@coffer/kernel/printed-name';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useNames } from '../../engines/use-names.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { useAction } from '../../parts/use-action.ts';
import { useAuthMounts } from './auth-mounts.ts';
import type { AuthMount } from './auth-mounts.ts';
import type { Row } from './search-api.ts';

interface NewUsersProps {
  readonly search: string;
  /** All entities that match the search. */
  readonly found: readonly Row[];
  readonly choose: (entityId: string) => void;
}

const OFFERED_MAX = 3;

/** Offers the userpass users that match a search and have no entity yet, because they have never logged in. */
export function NewUsers(props: NewUsersProps): ReactElement | null {
  const mounts = useAuthMounts() ?? [];
  const { may } = useCapabilities(['identity/entity-alias']);
  if (!may('identity/entity-alias', 'update')) return null;
  return (
    <>
      {mounts
        .filter(({ type }) => type === 'userpass')
        .map((mount) => (
          <UsersOf key={mount.path} mount={mount} {...props} />
        ))}
    </>
  );
}

function UsersOf({ mount, search, found, choose }: NewUsersProps & { readonly mount: AuthMount }): ReactElement {
  const { names } = useNames(`${mount.path}users/`);
  const { run, failure } = useAction();
  const known = found
    .flatMap(({ aliases }) => aliases ?? [])
    .filter((alias) => alias.mount_accessor === mount.accessor);
  const isWanted = (name: string): boolean =>
    name.includes(search.toLowerCase()) || isNameOf(`${name} (${mount.path})`, search.trim());
  const users = names.filter((name) => isWanted(name) && !known.some((alias) => alias.name.toLowerCase() === name));
  // An alias without an entity gets a new one, as at a first login.
  const create = async (name: string): Promise<void> => {
    const alias = { name, mount_accessor: mount.accessor, create_only: true };
    choose((await askData('POST identity/entity-alias', alias)).canonical_id);
  };
  return (
    <>
      {users.slice(0, OFFERED_MAX).map((name) => (
        <p key={name}>
          <button
            type="button"
            className="link"
            onClick={() => run({ act: () => create(name), failed: 'No entity was created.' })}
          >
            Create the entity of {name} ({mount.path})
          </button>
        </p>
      ))}
      <FormFailure {...failure} />
    </>
  );
}
