import type { ReactElement } from 'react';
import { namespace, pageUrl, signInNamespace } from '../../api/namespace.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { useSession } from '../../session/session.ts';
import { OwnMfa } from './own-mfa.tsx';
import { OwnPassword } from './own-password.tsx';
import { OwnToken } from './own-token.tsx';

/** The user's own token, password and MFA. */
export function Account(): ReactElement {
  const { data: session } = useSession();
  const home = signInNamespace();
  return (
    <>
      <PageHead title="Your account" />
      {namespace() !== home ? (
        <p className="read">
          Your account is in the namespace <a href={pageUrl(home, 'account')}>{home || 'root'}</a>.
        </p>
      ) : (
        session && (
          <>
            <OwnToken session={session} />
            <OwnPassword session={session} />
            <OwnMfa session={session} />
          </>
        )
      )}
    </>
  );
}
