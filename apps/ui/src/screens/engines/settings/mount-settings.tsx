import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOf } from '../../../api/copies.ts';
import { layoutOf } from '../../../engines/layouts/index.ts';
import { isList } from '../../../engines/layouts/object-kind.ts';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';
import { CopyAs } from '../../../parts/copy-as.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { ConnectionTest } from './connection-test.tsx';
import { ObjectTable } from './object-table.tsx';
import { StoredValues } from './stored-values.tsx';

interface MountSettingsProps {
  readonly mount: string;
  readonly type: string;
  /** The path of the one kind to show; by default all. */
  readonly only?: string;
}

/** The present configuration of a mount, and its lists. */
export const MountSettings = ({ mount, type, only }: MountSettingsProps): ReactElement => (
  <>
    {layoutOf(mount, type)
      .filter(({ path }) => only === undefined || path === only)
      .map((kind) =>
        isList(kind) ? (
          <ObjectTable key={kind.path} mount={mount} kind={kind} />
        ) : (
          <Configuration key={kind.path} mount={mount} kind={kind} />
        ),
      )}
  </>
);

/** The page of a mount that has nothing but its settings. */
export function SettingsPage({ mount, type }: OwnPageProps): ReactElement {
  const [first] = layoutOf(mount, type);
  return (
    <>
      <MountSettings mount={mount} type={type} />
      {first && (
        <CopyAs
          forms={copiesOf({ path: mount + first.path.replace(/\/$/, ''), does: isList(first) ? 'list' : 'read' })}
        />
      )}
    </>
  );
}

function Configuration({ mount, kind }: { readonly mount: string; readonly kind: ObjectKind }): ReactElement | null {
  const path = mount + kind.path;
  const check = kind.check ?? kind.storedCheck;
  const { may } = useCapabilities([path]);
  if (!may(path, 'read')) return null;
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
