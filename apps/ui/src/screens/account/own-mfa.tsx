import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Wait } from '../../parts/wait.tsx';
import { TotpSecret } from '../../parts/totp-secret.tsx';
import type { Session } from '../../session/session.ts';
import { FormField } from '../admin/form-field.tsx';
import { Leaves } from '../engines/leaves.tsx';
import { methodName, useMethods } from '../identity/mfa-api.ts';

interface NewSecret {
  readonly url: string;
  readonly barcode: string;
}

const GENERATE = 'identity/mfa/method/totp/generate';

export function OwnMfa({ session }: { readonly session: Session }): ReactElement {
  const { may, known, error } = useCapabilities([GENERATE]);
  return (
    <section>
      <h2>MFA</h2>
      {session.entity_id === '' ? (
        <p className="read">MFA belongs to an entity, and this token has none.</p>
      ) : !known && !error ? (
        <Wait />
      ) : may(GENERATE, 'update') ? (
        <Enroll />
      ) : (
        <p className="read">
          Setting up an authenticator app needs <code>update</code> on <code>{GENERATE}</code>.
        </p>
      )}
    </section>
  );
}

function Enroll(): ReactElement {
  const methods = useMethods().query.data?.filter(({ type }) => type === 'totp') ?? [];
  const [entered, setEntered] = useState('');
  const [secret, setSecret] = useState<NewSecret>();
  const clear = useCallback(() => setSecret(undefined), []);
  const id = entered || (methods[0]?.id ?? '');
  const enroll = async (): Promise<void> => {
    const data = (await ask('POST identity/mfa/method/totp/generate', { method_id: id }))?.data;
    if (!data) throw new ApiError(409, 'You are already enrolled. An administrator can reset that');
    setSecret(data);
  };
  if (secret)
    return (
      <div className="form">
        <p className="read">Scan the QR code with your authenticator app now. It cannot be shown again.</p>
        <TotpSecret url={secret.url} barcode={secret.barcode} />
        <Leaves answer={secret} close={clear} />
      </div>
    );
  const field =
    methods.length > 0
      ? { label: 'TOTP method', choices: Object.fromEntries(methods.map((method) => [method.id, methodName(method)])) }
      : { label: 'TOTP method ID', hint: 'Your administrator has this ID.' };
  return (
    <ActForm action="Set up authenticator app" isReady={id !== ''} act={enroll}>
      <FormField field={{ name: 'id', ...field }} value={id} change={(value) => setEntered(String(value).trim())} />
    </ActForm>
  );
}
