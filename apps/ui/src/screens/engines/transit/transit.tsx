import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../../api/capabilities.ts';
import { askData } from '../../../api/ask.ts';
import { Failure } from '../../../parts/failure.tsx';
import { Needs } from '../../../parts/needs.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { lasts } from '../../../words/time.ts';
import { MakeForm } from '../make-form.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { Things } from '../things.tsx';
import { KeyVersions } from './key-versions.tsx';
import type { TransitKey } from './transit-key.ts';
import { UseKey } from './use-key.tsx';

const ASKED_FIRST = ['type', 'derived', 'convergent_encryption', 'exportable', 'auto_rotate_period'];

/** Keys that encrypt and sign, and never leave. */
export const Transit = ({ mount, name }: OwnPageProps): ReactElement => (
  <Things
    mount={mount}
    folder="keys/"
    kind="key"
    name={name}
    make={(done) => <MakeForm mount={mount} template="keys/{name}" kind="key" ask={ASKED_FIRST} done={done} />}
  >
    {(each) => <OneKey mount={mount} name={each} />}
  </Things>
);

function OneKey({ mount, name }: { readonly mount: string; readonly name: string }): ReactElement {
  const path = `${mount}keys/${name}`;
  const { may, known } = useCapabilities([path]);
  const mayRead = may(path, 'read');
  const { data, error, refetch } = useQuery({
    queryKey: ['transit-key', path],
    enabled: mayRead,
    queryFn: ({ signal }) => askData('GET {transit}/keys/{name}', { transit: mount, name }, { signal }),
  });
  if (error) return <Failure error={error} path={path} retry={refetch} />;
  if (!known || (mayRead && !data)) return <Wait />;
  return (
    <>
      <h2>
        {name} <small>{data?.type}</small>
      </h2>
      {data && <p className="read">{summaryOf(data)}</p>}
      {data?.soft_deleted !== true && <UseKey mount={mount} name={name} transitKey={data} />}
      {!mayRead && <Needs what="Seeing its type and versions" capability="read" path={path} />}
      {data && <KeyVersions mount={mount} name={name} transitKey={data} />}
    </>
  );
}

function summaryOf(key: TransitKey): string {
  if (key.soft_deleted) return 'It is soft-deleted and cannot be used until it is restored.';
  const rotation =
    key.auto_rotate_period > 0
      ? `It is rotated automatically every ${lasts(key.auto_rotate_period)}.`
      : 'It is rotated manually.';
  return `${key.derived ? 'A separate key is derived for each context. ' : ''}${rotation}`;
}
