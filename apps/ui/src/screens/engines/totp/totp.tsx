import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOf } from '../../../api/copies.ts';
import { ask, askData } from '../../../api/ask.ts';
import { ActForm } from '../../../parts/act-form.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { Failure } from '../../../parts/failure.tsx';
import { Needs } from '../../../parts/needs.tsx';
import { Question } from '../../../parts/question.tsx';
import { useNow } from '../../../parts/use-now.ts';
import { Wait } from '../../../parts/wait.tsx';
import { Well } from '../../../parts/well.tsx';
import { FieldInput } from '../field-input.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { Things } from '../things.tsx';
import { NewKey } from './new-key.tsx';

/** Keys of one-time passwords, of other services and of our own users. */
export const Totp = ({ mount, name }: OwnPageProps): ReactElement => (
  <Things mount={mount} folder="keys/" kind="key" name={name} make={(done) => <NewKey mount={mount} done={done} />}>
    {(each) => <OneKey mount={mount} name={each} />}
  </Things>
);

/** What most keys have, for sessions that may not read it. */
const USUAL_PERIOD_SECONDS = 30;

function OneKey({ mount, name }: { readonly mount: string; readonly name: string }): ReactElement {
  const navigate = useNavigate();
  const [path, code] = [`${mount}keys/${name}`, `${mount}code/${name}`];
  const { may, known } = useCapabilities([path, code]);
  const [isLeaving, setLeaving] = useState(false);
  const mayRead = may(path, 'read');
  const { data, error, refetch } = useQuery({
    queryKey: ['totp-key', path],
    enabled: mayRead,
    queryFn: ({ signal }) => askData('GET {totp}/keys/{name}', { totp: mount, name }, { signal }),
  });
  if (error) return <Failure error={error} path={path} retry={refetch} />;
  if (!known || (mayRead && !data)) return <Wait />;
  const remove = async (): Promise<void> => {
    await ask('DELETE {totp}/keys/{name}', { totp: mount, name });
    await navigate({ to: '/engine/$', params: { _splat: mount } });
  };
  return (
    <>
      <h2>
        {name} <small>{[data?.issuer, data?.account_name].filter(Boolean).join(', ')}</small>
        {may(path, 'delete') && (
          <button type="button" className="link danger" onClick={() => setLeaving(true)}>
            Remove
          </button>
        )}
      </h2>
      {may(code, 'read') && <Code mount={mount} name={name} periodSeconds={data?.period ?? USUAL_PERIOD_SECONDS} />}
      {may(code, 'update') && <CheckCode mount={mount} name={name} />}
      {!mayRead && <Needs what="Seeing its settings" capability="read" path={path} />}
      {may(code, 'read') && <CopyAs forms={copiesOf({ path: code, does: 'read' })} />}
      {isLeaving && (
        <Question
          title={`Remove ${name}?`}
          action="Remove"
          takesAway
          act={remove}
          done={`Removed ${name}.`}
          close={() => setLeaving(false)}
        >
          <p>The key is deleted permanently. Anyone who signs in with its codes needs a new key first.</p>
        </Question>
      )}
    </>
  );
}

interface KeyProps {
  readonly mount: string;
  readonly name: string;
}

interface CodeProps extends KeyProps {
  readonly periodSeconds: number;
}

/** The present code; while somebody looks at it, the next one follows. */
function Code({ mount, name, periodSeconds }: CodeProps): ReactElement {
  const seconds = Math.floor(useNow() / 1000);
  const left = periodSeconds - (seconds % periodSeconds);
  const read = async (): Promise<string> => (await askData('GET {totp}/code/{name}', { totp: mount, name })).code;
  return (
    <div className="form">
      <Well label="the code" read={read} edition={Math.floor(seconds / periodSeconds)} />
      <p className="hint n">
        <svg className="meter" viewBox="0 0 60 4" aria-hidden="true">
          <rect width="60" height="4" rx="2" />
          <rect width={(60 * left) / periodSeconds} height="4" rx="2" />
        </svg>{' '}
        Changes in {left} s.
      </p>
    </div>
  );
}

/** Says whether a code that somebody shows is right. */
function CheckCode({ mount, name }: KeyProps): ReactElement {
  const [code, setCode] = useState('');
  const [isRight, setRight] = useState<boolean>();
  const check = async (): Promise<void> => {
    setRight(undefined);
    const { valid } = await askData('POST {totp}/code/{name}', { totp: mount, name, code: code.trim() });
    setRight(valid);
    setCode('');
  };
  return (
    <>
      <h2>Check a code</h2>
      <ActForm action="Check" isReady={code.trim() !== ''} act={check}>
        <FieldInput
          field={{ name: 'Code', schema: { description: 'Each code can be used once.' }, isRequired: true }}
          value={code}
          type={setCode}
        />
        <p role="status" className={isRight === false ? 'bad' : 'strong'}>
          {isRight !== undefined && (isRight ? 'The code is valid.' : 'The code is invalid.')}
        </p>
      </ActForm>
    </>
  );
}
