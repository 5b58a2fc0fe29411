import type { Data } from '@coffer/api-types';
import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { asConfirmed } from '../../api/consequences.ts';
import { send, sendForData } from '../../engines/stored-object.ts';
import { tryLogin } from '../../engines/trial.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Failure } from '../../parts/failure.tsx';
import { listed } from '../../words/time.ts';
import { Answer } from '../engines/answer.tsx';
import '../engines/settings/settings.css';

type SecretId = Pick<Data<'POST auth/{approle}/role/{role_name}/secret-id'>, 'secret_id' | 'secret_id_accessor'>;

const NOT_SECRET = [{ name: 'secret_id_accessor', schema: {}, isRequired: false }];

/** Logs in with a secret ID made for the test, and destroys it. @throws ApiError */
async function testLogin(mount: string, role: string, roleId: string): Promise<string> {
  const { secret_id: secretId } = await sendForData<SecretId>('POST', `${role}/secret-id`);
  try {
    const { policies } = await tryLogin(`${mount}login`, { role_id: roleId, secret_id: secretId });
    return `Login succeeded, with the policies ${listed(policies)}.`;
  } finally {
    await asConfirmed(() => send('POST', `${role}/secret-id/destroy`, { secret_id: secretId }));
  }
}

/** What an application needs to log in with a role. */
export function AppRoleCredentials({ mount, name }: { readonly mount: string; readonly name: string }): ReactElement {
  const role = `${mount}role/${name}`;
  const [idPath, secretPath, destroyPath] = [`${role}/role-id`, `${role}/secret-id`, `${role}/secret-id/destroy`];
  const { may } = useCapabilities([idPath, secretPath, destroyPath]);
  const { data: roleId, error } = useQuery({
    queryKey: ['thing', idPath],
    enabled: may(idPath, 'read'),
    queryFn: async () =>
      (await sendForData<Data<'GET auth/{approle}/role/{role_name}/role-id'>>('GET', idPath)).role_id,
  });
  const [secret, setSecret] = useState<SecretId>();
  const close = useCallback(() => setSecret(undefined), []);
  const generate = async (): Promise<void> => {
    const { secret_id, secret_id_accessor } = await sendForData<SecretId>('POST', secretPath);
    setSecret({ secret_id, secret_id_accessor });
  };
  return (
    <section aria-label="Credentials">
      {error && <Failure error={error} path={idPath} />}
      {roleId !== undefined && (
        <p className="settings-note">
          Role ID: <code>{roleId}</code>
        </p>
      )}
      {may(secretPath, 'update') && (
        <div className="row settings-note">
          <ActionButton
            verb="Generate secret ID"
            of={name}
            label="Generate secret ID"
            className="button"
            act={generate}
            done={`Generated a secret ID for ${name}. It is shown only once.`}
            failed={`No secret ID was generated for ${name}.`}
          />
          {roleId !== undefined && may(destroyPath, 'update') && (
            <ActionButton
              verb="Test login"
              of={name}
              label="Test login"
              className="button"
              act={() => testLogin(mount, role, roleId)}
              done={(outcome) => outcome}
              failed={`The test of ${name} failed.`}
            />
          )}
        </div>
      )}
      {secret && <Answer data={secret} fields={NOT_SECRET} close={close} />}
    </section>
  );
}
