import { useCallback, useId, useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useLocation } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { Wait } from '../../parts/wait.tsx';
import type { Values } from '../../secrets/store.ts';
import { moment } from '../../words/time.ts';
import { useDialog } from '../admin/actions.tsx';
import { Answer } from '../engines/answer.tsx';
import { Gate } from '../gate/gate.tsx';
import { TextField } from '../identity/fields.tsx';
import { ExportDialog } from '../secret/export-dialog.tsx';
import { lookUpWrapping, unwrap } from './wrapping.ts';

/** Unwraps only on a click: link previews and mail scanners load pages, and some run their scripts. */
function Unwrap({ token }: { readonly token: string }): ReactElement {
  const [values, setValues] = useState<Values | 'cleared'>();
  const clear = useCallback(() => setValues('cleared'), []);
  const [dialog, open] = useDialog();
  const { data, error } = useQuery({
    queryKey: ['wrapping', useId()],
    queryFn: () => lookUpWrapping(token),
    enabled: values === undefined,
    staleTime: Infinity,
    gcTime: 0,
  });
  if (values === 'cleared') return <p role="status">The secret was cleared from this page.</p>;
  if (values)
    return (
      <div className="form">
        <p role="status">Save what you need now: this cannot be opened again.</p>
        <p>
          <button
            type="button"
            className="button"
            autoFocus
            onClick={() => open((close) => <ExportDialog name="secret" values={values} close={close} />)}
          >
            Export
          </button>
        </p>
        <Answer data={values} fields={[]} close={clear} />
        {dialog}
      </div>
    );
  if (error)
    return (
      <p className="refused" role="alert">
        {sentenceOf(error)}
      </p>
    );
  if (!data) return <Wait />;
  return (
    <ActForm action="Open the secret" act={async () => setValues(await unwrap(token))}>
      <p>
        It can be opened once, until {moment(data.expiresMs)}. It was created by a request to <code>{data.path}</code>.
      </p>
    </ActForm>
  );
}

/** `/unwrap#TOKEN`: the page of a one-time link. It needs no session. */
export function SharedSecret(): ReactElement {
  const token = useLocation({ select: ({ hash }) => hash });
  return (
    <Gate title="A secret was shared with you">
      <Unwrap key={token} token={token} />
    </Gate>
  );
}

/** Unwraps a pasted wrapping token or link. */
export function UnwrapToken(): ReactElement {
  const [text, setText] = useState('');
  const token = useSettled(text.slice(text.indexOf('#') + 1).trim());
  return (
    <div className="form">
      <TextField label="Wrapping token or link" type="password" value={text} set={setText} />
      {token !== '' && <Unwrap key={token} token={token} />}
    </div>
  );
}
