import { useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { Link, useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../../api/capabilities.ts';
import type { May } from '../../../api/capabilities.ts';
import { namesDeclared } from '../../../engines/ask-declared.ts';
import { useGrantedNames } from '../../../engines/granted-names.ts';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';
import { Failure } from '../../../parts/failure.tsx';
import { Needs } from '../../../parts/needs.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { Named } from '../named.tsx';
import { DeleteObject } from './delete-object.tsx';
import { ObjectLink } from './object-link.tsx';
import { StoredValues } from './stored-values.tsx';

interface ObjectTableProps {
  readonly mount: string;
  readonly kind: ObjectKind;
}

interface SectionProps extends ObjectTableProps {
  /** Left out if the token has no access to it. */
  readonly isOptional: boolean;
}

const PAGE_SIZE = 25;

/** The objects of one kind, such as roles. */
export function ObjectTable({ mount, kind, isOptional }: SectionProps): ReactElement | null {
  const navigate = useNavigate();
  const folder = mount + kind.path;
  const { names, mayHaveOthers } = useGrantedNames(folder, []);
  const { may, known } = useCapabilities([folder, `${folder}*`]);
  const page = { to: '/configure/$', params: { _splat: mount } } as const;
  if (!known || (isOptional && !may(folder, 'list') && !mayHaveOthers && names.length === 0)) return null;
  return (
    <section>
      <h2>
        {kind.title}
        {may(`${folder}*`, 'create', 'update') && (
          <Link {...page} search={{ kind: kind.path }}>
            New {kind.noun}
          </Link>
        )}
      </h2>
      {may(folder, 'list') ? (
        <Pages mount={mount} kind={kind} />
      ) : (
        <>
          <Needs what="The full list" capability="list" path={folder} />
          <p className="row settings-note">
            {names.map((name) => (
              <ObjectLink key={name} mount={mount} folder={kind.path} name={name} mayRead />
            ))}
          </p>
          {mayHaveOthers && (
            <Named
              label={`Name of the ${kind.noun}`}
              open={(name) => navigate({ ...page, search: { kind: kind.path, name } })}
            />
          )}
        </>
      )}
    </section>
  );
}

/** A page costs two requests: its names, and the token's capabilities on them. */
function Pages({ mount, kind }: ObjectTableProps): ReactElement {
  const folder = mount + kind.path;
  /** The last name of each page before this one. */
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const after = cursors.at(-1) ?? '';
  const { data, error, refetch, isPlaceholderData } = useQuery({
    queryKey: ['names-in', folder, after],
    queryFn: ({ signal }) => namesDeclared(folder, signal, { after, limit: PAGE_SIZE + 1 }),
    placeholderData: keepPreviousData,
  });
  const names = data?.slice(0, PAGE_SIZE) ?? [];
  const { may, known } = useCapabilities(names.map((name) => folder + name));
  if (error) return <Failure error={error} path={folder} operation="list" retry={refetch} />;
  if (!data) return <Wait />;
  const hasNext = data.length > PAGE_SIZE;
  return (
    <>
      {names.length === 0 ? (
        <p className="read">{after === '' ? 'None yet.' : 'No more entries.'}</p>
      ) : (
        <table className="settings-table objects">
          <thead>
            <tr>
              <th>Name</th>
              <th>Settings</th>
              <th>
                <span className="hide">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {names.map((name) => (
              <Row key={name} mount={mount} kind={kind} name={name} may={may} known={known} />
            ))}
          </tbody>
        </table>
      )}
      {(hasNext || after !== '') && (
        <nav className="row" aria-label={`Pages of ${kind.title}`}>
          <button
            type="button"
            className="button"
            disabled={after === ''}
            onClick={() => setCursors(cursors.slice(0, -1))}
          >
            Previous
          </button>
          <button
            type="button"
            className="button"
            disabled={!hasNext}
            onClick={() => isPlaceholderData || setCursors([...cursors, names.at(-1) ?? ''])}
          >
            Next
          </button>
        </nav>
      )}
    </>
  );
}

function Row({
  mount,
  kind,
  name,
  may,
  known,
}: ObjectTableProps & { readonly name: string; readonly may: May; readonly known: boolean }): ReactElement {
  const path = mount + kind.path + name;
  const [isOpen, setOpen] = useState(false);
  if (name.endsWith('/'))
    return (
      <tr>
        <th scope="row">{name}</th>
        <td colSpan={2}>A folder: see All paths.</td>
      </tr>
    );
  return (
    <>
      <tr>
        <th scope="row">
          <ObjectLink mount={mount} folder={kind.path} name={name} mayRead={may(path, 'read')} />
        </th>
        <td>
          {known && !may(path, 'read') && 'No permission to read'}
          {may(path, 'read') && (
            <button
              type="button"
              className="link"
              aria-expanded={isOpen}
              aria-label={`${isOpen ? 'Hide' : 'Show'} settings of ${name}`}
              onClick={() => setOpen(!isOpen)}
            >
              {isOpen ? 'Hide' : 'Show'}
            </button>
          )}
        </td>
        <td className="actions">
          {may(path, 'delete') && <DeleteObject mount={mount} kind={kind} name={name} className="link danger" />}
        </td>
      </tr>
      {isOpen && (
        <tr className="below">
          <td colSpan={3}>
            <StoredValues mount={mount} kind={kind} name={name} />
          </td>
        </tr>
      )}
    </>
  );
}
