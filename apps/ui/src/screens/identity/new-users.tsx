import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useNames } from '../../engines/use-names.ts';
import { notDone } from '../../parts/not-done.ts';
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
  const queries = useQueryClient();
  const { names } = useNames(`${mount.path}users/`);
  const [failure, setFailure] = useState('');
  const known = found
    .flatMap(({ aliases }) => aliases ?? [])
    .filter((alias) => alias.mount_accessor === mount.accessor);
  const users = names.filter(
    (name) => name.includes(search.toLowerCase()) && !known.some((alias) => alias.name.toLowerCase() === name),
  );
  const create = async (name: string): Promise<void> => {
    setFailure('');
    try {
      // An alias without an entity gets a new one, as at a first login.
      const alias = { name, mount_accessor: mount.accessor, create_only: true };
      choose((await askData('POST identity/entity-alias', alias)).canonical_id);
    } catch (error) {
      setFailure(notDone('No entity was created.', error));
    }
    await queries.invalidateQueries({ queryKey: ['identity', 'rows'] });
  };
  return (
    <>
      {users.slice(0, OFFERED_MAX).map((name) => (
        <p key={name}>
          <button type="button" className="link" onClick={() => void create(name)}>
            Create the entity of {name} ({mount.path})
          </button>
        </p>
      ))}
      {failure !== '' && (
        <p className="refused" role="alert">
          {failure}
        </p>
      )}
    </>
  );
}
