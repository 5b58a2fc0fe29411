import type { ReactElement } from 'react';
import type { OwnPageProps } from '../own-pages.ts';
import { Section } from '../section.tsx';
import { ConnectionRow } from './connection-row.tsx';
import { RoleRow } from './role-row.tsx';
import { StaticRoleRow } from './static-role-row.tsx';
import { Unrevoked } from './unrevoked.tsx';

const Actions = (): ReactElement => (
  <th>
    <span className="hide">Actions</span>
  </th>
);

/** Users of databases: who makes them, who asks for them, and who is there already. */
export const Database = ({ mount }: OwnPageProps): ReactElement => (
  <>
    <Unrevoked mount={mount} />
    <Section
      mount={mount}
      folder="roles/"
      title="Roles"
      kind="role"
      head={
        <>
          <th>Role</th>
          <th className="wide">Connection</th>
          <th className="wide">Default TTL</th>
          <Actions />
        </>
      }
      row={(name) => <RoleRow mount={mount} name={name} />}
    />
    <Section
      mount={mount}
      folder="static-roles/"
      title="Static roles"
      kind="static role"
      head={
        <>
          <th>Role</th>
          <th>Password</th>
          <th className="wide">User</th>
          <th className="wide">Next rotation</th>
          <Actions />
        </>
      }
      row={(name) => <StaticRoleRow mount={mount} name={name} />}
    />
    <Section
      mount={mount}
      folder="config/"
      title="Connections"
      kind="connection"
      head={
        <>
          <th>Connection</th>
          <th className="wide">Type</th>
          <th className="wide">User</th>
          <Actions />
        </>
      }
      row={(name) => <ConnectionRow mount={mount} name={name} />}
    />
  </>
);
