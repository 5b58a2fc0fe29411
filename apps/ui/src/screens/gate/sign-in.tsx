import { Activity, useEffect, useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { namespace, setNamespace } from '../../api/namespace.ts';
import { Icon } from '../../parts/icon.tsx';
import { useSeal } from '../../session/cluster.ts';
import { loginByPasskey, loginInWindow } from '../../session/logins.ts';
import type { LoginEnd, RunLogin } from '../../session/logins.ts';
import { clusterName } from '../../words/cluster-name.ts';
import { CodeForm } from './code-form.tsx';
import { Gate } from './gate.tsx';
import { LoginForm } from './login-form.tsx';
import { hasButton, useOffered } from './offered.ts';
import type { LoginWay } from './offered.ts';
import { useLogin } from './use-login.ts';

interface SignInProps {
  /** Goes on to where the person wanted to be. */
  readonly signedIn: () => Promise<void> | void;
  /** Set for a login to an application, which fixes the namespace. */
  readonly application?: { readonly maxAge: number | undefined };
  readonly children?: ReactNode;
}

export function SignIn({ signedIn, application, children }: SignInProps): ReactElement {
  const { data: seal } = useSeal();
  const [place, setPlace] = useState(namespace());
  const offered = useOffered(place);
  const { factor, failure, codeError, isBusy, run, restart } = useLogin(signedIn, application?.maxAge);
  const atOnce = (offered ?? []).filter(hasButton);
  return (
    <Gate title={`Sign in to ${clusterName(seal?.cluster_name)}`} foot={seal && `Version ${seal.version}`}>
      <p>
        You are at <code>{location.host}</code>
        {place !== '' && (
          <>
            , in the namespace <code>{place}</code>
          </>
        )}
        .
      </p>
      {children}
      {factor && <CodeForm factor={factor} run={run} isBusy={isBusy} codeError={codeError} back={restart} />}
      {/* The form keeps its method and username, in case the login has to be repeated. */}
      <Activity mode={factor ? 'hidden' : 'visible'}>
        {atOnce.map((way, at) => (
          <AtOnce key={way.mount} way={way} isFirst={at === 0} isBusy={isBusy} run={run} />
        ))}
        {offered && (
          <LoginForm
            offered={offered}
            isAlone={atOnce.length === 0}
            isBusy={isBusy}
            run={run}
            place={place}
            isForApplication={application !== undefined}
            enter={(name) => {
              setNamespace(name);
              setPlace(namespace());
            }}
          />
        )}
      </Activity>
      {isBusy && <StillWaiting />}
      <p className="refused" role="alert">
        {failure}
      </p>
    </Gate>
  );
}

/** How long a login usually takes at most, in milliseconds. */
const USUAL_MS = 3000;

/** A directory may be slow, or ask the person on the phone. */
function StillWaiting(): ReactElement {
  const [isLong, setLong] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLong(true), USUAL_MS);
    return () => clearTimeout(timer);
  }, []);
  return (
    <p className="hint" role="status">
      {isLong && 'Still waiting for a response. If you received a push notification, approve it on your phone.'}
    </p>
  );
}

interface AtOnceProps {
  readonly way: LoginWay;
  readonly isFirst: boolean;
  readonly isBusy: boolean;
  readonly run: RunLogin;
}

/** A way that needs nothing typed. */
function AtOnce({ way: { kind, mount, label }, isFirst, isBusy, run }: AtOnceProps): ReactElement {
  const login = (maxAge?: number): Promise<LoginEnd> =>
    kind === 'passkey' ? loginByPasskey(mount) : loginInWindow(mount, '', maxAge);
  return (
    <button
      type="button"
      className={`button big ${isFirst ? 'primary' : ''}`}
      disabled={isBusy}
      onClick={() => void run(login, kind === 'window')}
    >
      {kind === 'passkey' && <Icon name="passkey" />}
      Continue with {kind === 'passkey' && label === mount ? 'a passkey' : label}
    </button>
  );
}
