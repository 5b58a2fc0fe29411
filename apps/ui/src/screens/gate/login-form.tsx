import { useState } from 'react';
import type { ReactElement } from 'react';
import { passcodeOf } from '../../api/mfa.ts';
import {
  loginByCertificate,
  loginByGithub,
  loginByOkta,
  loginByPasskey,
  loginByPassword,
  loginByToken,
  loginInWindow,
} from '../../session/logins.ts';
import type { LoginEnd, RunLogin } from '../../session/logins.ts';
import { USUAL, firstWay, hasButton, rememberWay } from './offered.ts';
import type { LoginWay } from './offered.ts';

interface LoginFormProps {
  readonly offered: readonly LoginWay[];
  /** Nothing stands above it: it is open. */
  readonly isAlone: boolean;
  readonly isBusy: boolean;
  readonly run: RunLogin;
  readonly place: string;
  readonly isForApplication: boolean;
  readonly enter: (namespace: string) => void;
}

interface Typed {
  readonly name: string;
  readonly secret: string;
  readonly role: string;
  readonly code: string;
}

const NOTHING: Typed = { name: '', secret: '', role: '', code: '' };

function loginBy(kind: LoginWay['kind'], mount: string, typed: Typed, maxAge?: number): Promise<LoginEnd> {
  const { name, secret, role, code } = typed;
  if (kind === 'password') return loginByPassword(mount, name, secret);
  if (kind === 'okta') return loginByOkta(mount, name, secret, passcodeOf(code));
  if (kind === 'token') return loginByToken(secret.trim());
  if (kind === 'github') return loginByGithub(mount, secret.trim());
  if (kind === 'passkey') return loginByPasskey(mount);
  return kind === 'window' ? loginInWindow(mount, role, maxAge) : loginByCertificate(mount);
}

/** All other ways, also those of which the server tells nobody before they are in. */
export function LoginForm(props: LoginFormProps): ReactElement {
  const { offered, isAlone, isBusy, run, place, isForApplication, enter } = props;
  const ways = [...offered, ...USUAL.filter(({ mount }) => !offered.some((other) => other.mount === mount))];
  const isEnabled = (other: LoginWay): boolean => offered.includes(other) || other.kind === 'token';
  const [chosen, setChosen] = useState<string>();
  const way =
    ways.find(({ mount }) => mount === chosen) ?? firstWay(ways, offered, isForApplication ? 'password' : 'token');
  const [path, setPath] = useState<string>();
  const [typed, setTyped] = useState(NOTHING);
  const [isOpen, setOpen] = useState(isAlone || !offered.every(hasButton));
  const [namespace, setNamespace] = useState(place);
  if (!way) return <></>;
  const type = (name: keyof Typed, value: string): void => setTyped((before) => ({ ...before, [name]: value }));
  // It stays in its place whatever else is offered: somebody may be typing here.
  return (
    <details open={isAlone || isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary hidden={isAlone}>Other methods</summary>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          // The password leaves the page with the request.
          setTyped((before) => ({ ...before, secret: '', code: '' }));
          rememberWay(way.mount);
          enter(namespace);
          void run((maxAge) => loginBy(way.kind, path ?? way.mount, typed, maxAge), way.kind === 'window');
        }}
      >
        <label className="field">
          Method
          <select
            value={way.mount}
            onChange={(event) => {
              setChosen(event.target.value);
              setPath(undefined);
            }}
          >
            <Options label="Enabled" ways={ways.filter(isEnabled)} />
            <Options label="Other methods" ways={ways.filter((other) => !isEnabled(other))} />
          </select>
        </label>
        <Inputs way={way} typed={typed} type={type} />
        <button className={`button big ${isAlone ? 'primary' : ''}`} disabled={isBusy}>
          Sign in
        </button>
        <details>
          <summary>More options</summary>
          <fieldset>
            {way.kind !== 'token' && (
              <label className="field">
                Path of the auth method
                <input value={path ?? way.mount} spellCheck={false} onChange={(event) => setPath(event.target.value)} />
              </label>
            )}
            <label className="field">
              Namespace
              <input
                value={namespace}
                disabled={isForApplication}
                spellCheck={false}
                placeholder="root"
                onChange={(event) => setNamespace(event.target.value)}
                onBlur={() => enter(namespace)}
              />
            </label>
          </fieldset>
        </details>
      </form>
    </details>
  );
}

const Options = ({ label, ways }: { readonly label: string; readonly ways: readonly LoginWay[] }): ReactElement => (
  <optgroup label={label}>
    {ways.map((way) => (
      <option key={way.mount} value={way.mount}>
        {way.label}
      </option>
    ))}
  </optgroup>
);

interface InputsProps {
  readonly way: LoginWay;
  readonly typed: Typed;
  readonly type: (name: keyof Typed, value: string) => void;
}

function Inputs({ way, typed, type }: InputsProps): ReactElement {
  if (way.kind === 'passkey') return <p className="hint">The browser asks for your passkey.</p>;
  if (way.kind === 'certificate') return <p className="hint">The browser asks which client certificate to use.</p>;
  if (way.kind === 'window')
    return (
      <label className="field">
        Role
        <input
          value={typed.role}
          spellCheck={false}
          placeholder="default role"
          onChange={(event) => type('role', event.target.value)}
        />
      </label>
    );
  const isToken = way.kind === 'token' || way.kind === 'github';
  return (
    <>
      {!isToken && (
        <label className="field">
          Username
          <input
            autoComplete="username"
            spellCheck={false}
            required
            value={typed.name}
            onChange={(event) => type('name', event.target.value)}
          />
        </label>
      )}
      <label className="field">
        {way.kind === 'github' ? 'Personal access token' : isToken ? 'Token' : 'Password'}
        <input
          type="password"
          autoComplete={isToken ? 'off' : 'current-password'}
          required
          value={typed.secret}
          onChange={(event) => type('secret', event.target.value)}
        />
      </label>
      {way.kind === 'okta' && (
        <label className="field">
          MFA code
          <input
            autoComplete="one-time-code"
            inputMode="numeric"
            placeholder="leave empty for an Okta push"
            value={typed.code}
            onChange={(event) => type('code', event.target.value)}
          />
        </label>
      )}
      {way.kind === 'token' && (
        <p className="hint">The token is exchanged for a browser session and is not kept in the page.</p>
      )}
    </>
  );
}
