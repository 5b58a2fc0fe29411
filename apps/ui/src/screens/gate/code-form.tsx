import { Fragment, useState } from 'react';
import type { ReactElement } from 'react';
import { showCodes } from '../../session/logins.ts';
import type { MfaMethod, RunLogin, SecondFactor } from '../../session/logins.ts';

interface CodeFormProps {
  readonly factor: SecondFactor;
  readonly isBusy: boolean;
  readonly run: RunLogin;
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
export function CodeForm({ factor, isBusy, run, back }: CodeFormProps): ReactElement {
  const [chosen, setChosen] = useState(factor.choices.map(([first]) => first));
  const [codes, setCodes] = useState<Readonly<Record<string, string>>>({});
  const methods = [...new Map(chosen.flatMap((method) => (method ? [[method.id, method]] : []))).values()];
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        setCodes({});
        void run(() => showCodes(factor, new Map(methods.map(({ id }) => [id, codes[id]?.trim() ?? '']))));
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
      {methods.map((method, at) =>
        method.type === 'pingid' ? (
          <p key={method.id} className="hint">
            PingID will send a push notification to your phone.
          </p>
        ) : (
          <label key={method.id} className="field">
            {methods.length > 1 ? `MFA code: ${titleOf(method)}` : 'MFA code'}
            <input
              autoComplete="one-time-code"
              inputMode="numeric"
              required={method.type === 'totp'}
              placeholder={method.type === 'totp' ? '' : `leave empty for a push from ${titleOf(method)}`}
              autoFocus={at === 0}
              value={codes[method.id] ?? ''}
              onChange={(event) => setCodes({ ...codes, [method.id]: event.target.value })}
            />
          </label>
        ),
      )}
      <button className="button primary big" disabled={isBusy}>
        Sign in
      </button>
      <button type="button" className="link" onClick={back}>
        Sign in another way
      </button>
    </form>
  );
}
