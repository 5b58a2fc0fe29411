import { Fragment, useState } from 'react';
import type { ReactElement } from 'react';
import { passcodeOf } from '../../api/mfa.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { TotpSecret } from '../../parts/totp-secret.tsx';
import { showCodes } from '../../session/logins.ts';
import type { MfaMethod, RunLogin, SecondFactor } from '../../session/logins.ts';

interface CodeFormProps {
  readonly factor: SecondFactor;
  readonly isBusy: boolean;
  readonly run: RunLogin;
  /** An error about the code of one method, whose ID is its field. */
  readonly codeError: unknown;
  readonly back: () => void;
}

const TITLES: Readonly<Record<string, string>> = {
  totp: 'Authenticator app',
  duo: 'Duo',
  okta: 'Okta',
  pingid: 'PingID',
};

const titleOf = ({ type, name }: MfaMethod): string => `${TITLES[type] ?? type}${name ? ` (${name})` : ''}`;

/** The second factor of a login that has gone well so far. */
export function CodeForm({ factor, isBusy, run, codeError, back }: CodeFormProps): ReactElement {
  const [chosen, setChosen] = useState(factor.choices.map(([first]) => first));
  const [codes, setCodes] = useState<Readonly<Record<string, string>>>({});
  const methods = [...new Map(chosen.flatMap((method) => (method ? [[method.id, method]] : []))).values()];
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        setCodes({});
        void run(() => showCodes(factor, new Map(methods.map(({ id }) => [id, passcodeOf(codes[id] ?? '')]))));
      }}
    >
      {factor.choices.map((offered, at) => (
        <Fragment key={offered.map(({ id }) => id).join()}>
          {offered.length > 1 && (
            <label className="field">
              MFA method
              <select
                value={chosen[at]?.id}
                onChange={(event) => setChosen(chosen.with(at, offered[event.target.selectedIndex]))}
              >
                {offered.map((method) => (
                  <option key={method.id} value={method.id}>
                    {titleOf(method)}
                  </option>
                ))}
              </select>
            </label>
          )}
        </Fragment>
      ))}
      {methods.map((method, at) => (
        <MethodInputs
          key={method.id}
          method={method}
          label={methods.length > 1 ? `MFA code: ${titleOf(method)}` : 'MFA code'}
          secret={factor.secrets.get(method.id)}
          isFirst={at === 0}
          code={codes[method.id] ?? ''}
          change={(code) => setCodes({ ...codes, [method.id]: code })}
        />
      ))}
      <FormFailure what="Sign-in failed." error={codeError} />
      <button className="button primary big" disabled={isBusy}>
        Sign in
      </button>
      <button type="button" className="link" onClick={back}>
        Sign in another way
      </button>
    </form>
  );
}

interface MethodInputsProps {
  readonly method: MfaMethod;
  readonly label: string;
  /** Set if the user enrolls in the method with this login. */
  readonly secret: ReturnType<SecondFactor['secrets']['get']>;
  readonly isFirst: boolean;
  readonly code: string;
  readonly change: (code: string) => void;
}

function MethodInputs({ method, label, secret, isFirst, code, change }: MethodInputsProps): ReactElement {
  if (method.type === 'pingid') return <p className="hint">PingID will send a push notification to your phone.</p>;
  return (
    <>
      {secret && (
        <>
          <h2>Set up your authenticator app</h2>
          <p>
            Your account needs a second factor{method.name ? ` (${method.name})` : ''}. Scan the QR code with an
            authenticator app, or type the setup key into it. Then enter the code that the app shows.
          </p>
          <TotpSecret url={secret.url} barcode={secret.barcode} />
        </>
      )}
      <label className="field">
        {label}
        <input
          data-field={method.id}
          autoComplete="one-time-code"
          inputMode="numeric"
          required={method.type === 'totp'}
          placeholder={method.type === 'totp' ? '' : `leave empty for a push from ${titleOf(method)}`}
          autoFocus={isFirst}
          value={code}
          onChange={(event) => change(event.target.value)}
        />
      </label>
    </>
  );
}
