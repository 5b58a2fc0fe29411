import { useState } from 'react';
import type { ReactElement } from 'react';
import { bodyOf, filledPath } from '../../engines/api-document.ts';
import type { FormField, Resource } from '../../engines/api-document.ts';
import { loginsOf, tryLogin } from '../../engines/trial.ts';
import type { Trial } from '../../engines/trial.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Wait } from '../../parts/wait.tsx';
import { lasts, listed } from '../../words/time.ts';
import { FieldInputs } from './field-input.tsx';
import { WriteElsewhere } from './write-elsewhere.tsx';

/** Whether somebody gets in by a login, and what the person may do then. @param mount `auth/ldap/` */
export function TryLogin({ mount, title = 'Test' }: { readonly mount: string; readonly title?: string }): ReactElement {
  const { data: document } = useApiDocument(mount);
  if (!document) return <Wait />;
  const [login] = loginsOf(document, mount);
  return (
    <section>
      <h2>{title}</h2>
      {login ? (
        <LoginForm mount={mount} login={login} />
      ) : (
        <p className="read">This auth method cannot be tested from a form. Sign in with it in a private window.</p>
      )}
    </section>
  );
}

interface LoginFormProps {
  readonly mount: string;
  readonly login: Resource;
}

function LoginForm({ mount, login }: LoginFormProps): ReactElement {
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const [trial, setTrial] = useState<Trial>();
  const fields: readonly FormField[] = [
    ...login.parameters.map(({ name, description }) => ({ name, schema: { description }, isRequired: true })),
    ...login.fields,
  ];
  const path = filledPath(login.template, typed);
  const act = async (): Promise<void> => {
    setTrial(undefined);
    const sent = new Map(typed);
    // What is secret leaves the page with the request.
    const open = fields.filter(({ schema }) => !schema['x-vault-displayAttrs']?.sensitive).map(({ name }) => name);
    setTyped(new Map([...typed].filter(([name]) => open.includes(name))));
    setTrial(await tryLogin(mount + (path ?? ''), bodyOf(login.fields, sent)));
  };
  return (
    <>
      <p className="read">
        The server logs in with these credentials, reports the result, and revokes the token immediately.
      </p>
      <ActForm action="Test" isReady={path !== undefined} act={act}>
        <FieldInputs fields={fields} typed={typed} change={setTyped} />
      </ActForm>
      {trial && <Outcome trial={trial} />}
      {path !== undefined && <WriteElsewhere path={mount + path} fields={login.fields} typed={typed} />}
    </>
  );
}

function Outcome({ trial }: { readonly trial: Trial }): ReactElement {
  const { policies, groups, lasts: seconds, wantsFactor } = trial;
  if (wantsFactor)
    return (
      <p className="read" role="status">
        The credentials are valid. The login requires MFA to continue.
      </p>
    );
  return (
    <p className="read" role="status">
      <b>Login succeeded</b>, with the policies {listed(policies)}{' '}
      {groups && (groups.length === 0 ? ', in no group' : `, in the groups ${listed(groups)}`)}. The token{' '}
      {seconds === 0 ? 'does not expire' : `lasts ${lasts(seconds)}`}.
    </p>
  );
}
