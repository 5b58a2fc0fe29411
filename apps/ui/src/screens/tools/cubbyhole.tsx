import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import type { Mount } from '../../api/mounts.ts';
import { namesBelow } from '../../api/names-below.ts';
import { namesDeclared } from '../../engines/ask-declared.ts';
import { Incomplete } from '../../parts/incomplete.tsx';
import { NewButton, useDialog } from '../admin/actions.tsx';
import { Loaded } from '../admin/loaded.tsx';
import { Table } from '../admin/table.tsx';
import { NewSecret } from '../secrets/new-secret.tsx';

const CUBBYHOLE: Mount = { path: 'cubbyhole/', type: 'cubbyhole', description: '', options: null };

/** Lists the token's cubbyhole. Its secrets have the same page as those of KV version 1. */
export function Cubbyhole(): ReactElement {
  const [dialog, open] = useDialog();
  const query = useQuery({
    queryKey: ['cubbyhole'],
    queryFn: ({ signal }) => namesBelow((folder) => namesDeclared(CUBBYHOLE.path + folder, signal), ''),
    gcTime: 0,
  });
  const link = (path: string): ReactElement => (
    <Link to="/secret/$" params={{ _splat: CUBBYHOLE.path + path }}>
      {path}
    </Link>
  );
  return (
    <div className="form">
      <p>
        Only the token of this session can read these secrets, and they are deleted with it. A new login has a new
        token, and an empty cubbyhole.
      </p>
      <Loaded query={query} path={CUBBYHOLE.path}>
        {({ names, denied }) => (
          <>
            <Incomplete noun="list" gaps={denied.map((folder) => `You may not list ${CUBBYHOLE.path}${folder}.`)} />
            <Table
              rows={names}
              keyOf={(path) => path}
              columns={[{ title: 'Secret', cell: link }]}
              empty={denied.length > 0 ? '' : 'No secrets yet.'}
            />
          </>
        )}
      </Loaded>
      <p>
        <NewButton
          label="New secret"
          run={() => open((close) => <NewSecret store={CUBBYHOLE} path="" close={close} />)}
        />
      </p>
      {dialog}
    </div>
  );
}
