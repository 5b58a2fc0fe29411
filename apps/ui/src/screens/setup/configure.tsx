import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useNavigate, useParams, useSearch } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { layoutOf } from '../../engines/layouts/index.ts';
import { isList, nameProblem } from '../../engines/layouts/object-kind.ts';
import type { ObjectKind } from '../../engines/layouts/object-kind.ts';
import { useAllMounts } from '../../engines/use-api-document.ts';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { NotThere } from '../../shell/not-there.tsx';
import { DeleteObject } from '../engines/settings/delete-object.tsx';
import { ObjectEditor } from '../engines/settings/object-editor.tsx';
import { StoredValues } from '../engines/settings/stored-values.tsx';
import { Warnings } from '../engines/settings/warnings.tsx';
import { AppRoleCredentials } from './approle-credentials.tsx';
import { Crumbs } from './crumbs.tsx';
import { ClientCredentials } from './oidc-provider.tsx';

/** One object of a mount: its configuration, a role, or a new role. */
export function Configure(): ReactElement {
  const { _splat: given = '' } = useParams({ strict: false });
  const search = useSearch({ from: '/configure/$' });
  const { data: mounts, error, refetch } = useAllMounts();
  if (!mounts) return error ? <Failure error={error} path="sys/mounts" retry={refetch} /> : <Wait />;
  const mount = given.endsWith('/') ? given : `${given}/`;
  const type = mounts.find(({ path }) => path === mount)?.type ?? '';
  const kind = layoutOf(mount, type).find(({ path }) => path === search.kind);
  const name = kind && isList(kind) ? search.name : undefined;
  if (!kind || (name !== undefined && nameProblem(kind, name))) return <NotThere />;
  return <ObjectPage key={mount + kind.path + (name ?? '')} mount={mount} type={type} kind={kind} name={name} />;
}

interface ObjectPageProps {
  readonly mount: string;
  readonly type: string;
  readonly kind: ObjectKind;
  readonly name: string | undefined;
}

function ObjectPage({ mount, type, kind, name }: ObjectPageProps): ReactElement {
  const navigate = useNavigate();
  const isNew = isList(kind) && name === undefined;
  const path = mount + kind.path + (isNew ? '*' : (name ?? ''));
  const { may, known } = useCapabilities([path]);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const back =
    mount === 'identity/'
      ? ({ to: '/oidc-provider' } as const)
      : ({ to: '/engine/$', params: { _splat: mount } } as const);
  const title = isNew ? `New ${kind.noun}` : name === undefined ? kind.title : `${kind.title.slice(0, -1)} ${name}`;
  const content = (): ReactElement => {
    if (!known) return <Wait />;
    if (warnings.length > 0)
      return (
        <>
          <p className="read">Saved, with warnings.</p>
          <Warnings warnings={warnings} />
          <Link className="button" {...back} autoFocus>
            Done
          </Link>
        </>
      );
    if (may(path, 'update') || (isNew && may(path, 'create')))
      return (
        <ObjectEditor
          mount={mount}
          kind={kind}
          name={name}
          saved={(_, found) => (found.length > 0 ? setWarnings(found) : void navigate(back))}
        >
          <Link className="button" {...back} ignoreBlocker>
            Cancel
          </Link>
        </ObjectEditor>
      );
    if (!isNew && may(path, 'read')) return <StoredValues mount={mount} kind={kind} name={name} />;
    return <p className="read">You do not have access to {path}.</p>;
  };
  return (
    <>
      {mount === 'identity/' ? (
        <Breadcrumb>
          <Link {...back}>OIDC provider</Link>
          <Icon name="right" />
        </Breadcrumb>
      ) : (
        <Crumbs mount={mount} />
      )}
      <PageHead
        title={title}
        copies={isNew ? undefined : copiesOf({ path, does: 'read' })}
        action={
          name !== undefined &&
          may(path, 'delete') && (
            <DeleteObject
              mount={mount}
              kind={kind}
              name={name}
              className="button danger"
              deleted={() => void navigate(back)}
            />
          )
        }
      />
      {type === 'approle' && name !== undefined && <AppRoleCredentials mount={mount} name={name} />}
      {kind.path === 'oidc/client/' && name !== undefined && may(path, 'read') && <ClientCredentials name={name} />}
      {content()}
    </>
  );
}
