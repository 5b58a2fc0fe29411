import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOf } from '../../../api/copies.ts';
import { layoutOf } from '../../../engines/layouts/index.ts';
import { isList } from '../../../engines/layouts/object-kind.ts';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { Needs } from '../../../parts/needs.tsx';
import { Credentials } from '../../credentials/credentials.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { ConnectionTest } from './connection-test.tsx';
import { ObjectTable } from './object-table.tsx';
import { StoredValues } from './stored-values.tsx';

interface MountSettingsProps {
  readonly mount: string;
  readonly type: string;
  /** The path of the one kind to show; by default all. */
  readonly only?: string;
  /** Leaves out what the token has no access to, on a page that has other tasks. */
  readonly isOptional?: boolean;
}

/** The present configuration of a mount, and its lists. */
export const MountSettings = ({ mount, type, only, isOptional = true }: MountSettingsProps): ReactElement => (
  <>
    {layoutOf(mount, type)
      .filter(({ path }) => only === undefined || path === only)
      .map((kind) =>
        isList(kind) ? (
          <ObjectTable key={kind.path} isOptional={isOptional} mount={mount} kind={kind} />
        ) : (
          <Configuration key={kind.path} isOptional={isOptional} mount={mount} kind={kind} />
        ),
      )}
  </>
);

/** The page of a mount that has nothing but its settings. */
export function SettingsPage({ mount, type }: OwnPageProps): ReactElement {
  const [first] = layoutOf(mount, type);
  const path = mount + (first?.path ?? '');
  const does = first && isList(first) ? 'list' : 'read';
  const { may } = useCapabilities([path]);
  return (
    <>
      <MountSettings mount={mount} type={type} isOptional={false} />
      {!mount.startsWith('auth/') && <Credentials mount={mount} />}
      {may(path, does) && <CopyAs forms={copiesOf({ path: path.replace(/\/$/, ''), does })} />}
    </>
  );
}

function Configuration({
  mount,
  kind,
  isOptional,
}: {
  readonly isOptional: boolean;
  readonly mount: string;
  readonly kind: ObjectKind;
}): ReactElement | null {
  const path = mount + kind.path;
  const check = kind.check ?? kind.storedCheck;
  const { may, known } = useCapabilities([path]);
  if (!may(path, 'read'))
    return isOptional || !known ? null : (
      <section>
        <h2>{kind.title}</h2>
        <Needs capability="read" path={path} />
      </section>
    );
  return (
    <section>
      <h2>
        {kind.title}
        {may(path, 'update') && (
          <Link
            to="/configure/$"
            params={{ _splat: mount }}
            search={{ kind: kind.path }}
            aria-label={`Edit ${kind.noun}`}
          >
            Edit
          </Link>
        )}
      </h2>
      <StoredValues mount={mount} kind={kind} />
      {check && <ConnectionTest path={mount + check} />}
    </section>
  );
}
