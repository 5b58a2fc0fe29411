import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useAllMounts } from '../../engines/use-api-document.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { fieldError } from '../../parts/field-error.ts';
import { Wait } from '../../parts/wait.tsx';
import type { Session } from '../../session/session.ts';

export function OwnPassword({ session }: { readonly session: Session }): ReactElement {
  const [, mount = '', login = ''] = /^auth\/(.+)\/login\/([^/]+)$/.exec(session.path) ?? [];
  const username = session.meta?.username ?? login;
  const path = `auth/${mount}/users/${username}/password`;
  const { may, known, error } = useCapabilities(mount === '' ? [] : [path]);
  // A token sees only the mounts that it has access to.
  const type = useAllMounts().data?.find((other) => other.path === `auth/${mount}/`)?.type ?? 'userpass';
  return (
    <section>
      <h2>Password</h2>
      {mount === '' || type !== 'userpass' ? (
        <p className="read">You did not sign in with a password that Coffer stores.</p>
      ) : !known && !error ? (
        <Wait />
      ) : may(path, 'update') ? (
        <PasswordForm mount={mount} username={username} />
      ) : (
        <p className="read">
          Changing a password that Coffer stores needs <code>update</code> on <code>{path}</code>.
        </p>
      )}
    </section>
  );
}

function PasswordForm({ mount, username }: { readonly mount: string; readonly username: string }): ReactElement {
  const [password, setPassword] = useState('');
  const [repeated, setRepeated] = useState('');
  const change = async (): Promise<void> => {
    if (password !== repeated) throw fieldError('Repeat the password', 'the two passwords differ');
    await ask('POST auth/{userpass}/users/{username}/password', { userpass: mount, username, password });
    setPassword('');
    setRepeated('');
  };
  const input = { type: 'password', autoComplete: 'new-password' };
  return (
    <ActForm action="Change password" isReady={password !== ''} act={change} done="Password changed.">
      <label className="field">
        New password
        <input {...input} value={password} onChange={(event) => setPassword(event.target.value)} />
      </label>
      <label className="field">
        Repeat the password
        <input {...input} value={repeated} onChange={(event) => setRepeated(event.target.value)} />
      </label>
    </ActForm>
  );
}
