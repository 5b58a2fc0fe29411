import type { ReactElement } from 'react';
import { RoleRow } from '../engines/database/role-row.tsx';
import { IssueCertificate } from '../engines/pki/issue-certificate.tsx';
import { ConnectionTest } from '../engines/settings/connection-test.tsx';
import { TryLogin } from '../engines/try-login.tsx';
import { AppRoleCredentials } from './approle-credentials.tsx';
import type { Guide, Progress } from './guides.ts';

interface TestStepProps {
  readonly type: Guide['type'];
  readonly progress: Progress;
}

/** The last step of a guide: uses what was set up. */
export function TestStep({ type, progress: { mount, names } }: TestStepProps): ReactElement {
  const { 'config/': connection, 'role/': authRole, 'roles/': role } = names;
  if (type === 'pki') return <IssueCertificate mount={mount} />;
  if (type === 'approle')
    return authRole ? (
      <AppRoleCredentials mount={mount} name={authRole} />
    ) : (
      <p className="read">There is no new role to test.</p>
    );
  if (type === 'database')
    return (
      <>
        {connection && <ConnectionTest path={`${mount}check/${connection}`} />}
        {role && (
          <table aria-label="Role">
            <tbody>
              <RoleRow mount={mount} name={role} />
            </tbody>
          </table>
        )}
      </>
    );
  return (
    <>
      <ConnectionTest path={`${mount}check`} />
      {type === 'oidc' ? (
        <p className="read">To test the client secret and the role, sign in with this method in a private window.</p>
      ) : (
        <TryLogin mount={mount} title="Login" />
      )}
    </>
  );
}
