import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { filledPath } from '../../engines/api-document.ts';
import type { Resource } from '../../engines/api-document.ts';
import { useNames } from '../../engines/use-names.ts';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Names } from './names.tsx';
import { ResourceActions } from './resource-actions.tsx';
import { WriteElsewhere } from './write-elsewhere.tsx';

interface ResourcePageProps {
  readonly mount: string;
  readonly resource: Resource;
  /** The path of one of those that are listed here; undefined: this is no list of such. */
  readonly one: string | undefined;
  /** What somebody looks at, by its last name. */
  readonly name: string | undefined;
}

/** Names one thing of a kind, and offers what the session may do with it. */
export function ResourcePage({ mount, resource, one, name }: ResourcePageProps): ReactElement {
  const navigate = useNavigate();
  const last = resource.parameters.at(-1);
  const [names, setNames] = useState<ReadonlyMap<string, string>>(
    new Map(last && name !== undefined ? [[last.name, name]] : []),
  );
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const filled = filledPath(resource.template, names);
  const path = filled === undefined ? undefined : mount + filled;
  const { may, known } = useCapabilities(path === undefined ? [] : [path, `${path}/`]);
  const does = resource.canRead ? 'read' : 'list';
  const mayRead =
    path !== undefined && (resource.canRead ? may(path, does) : resource.canList && may(`${path}/`, does));
  const folder =
    last && resource.template.endsWith(`/{${last.name}}`)
      ? filledPath(resource.template.slice(0, -last.name.length - 2), names)
      : undefined;
  return (
    <section>
      <h2>{resource.template}</h2>
      <p className="read">{resource.description}</p>
      <div className="form">
        {resource.parameters.map(({ name, description }) => (
          <label key={name} className="field">
            {name}
            <input
              className="mono"
              autoComplete="off"
              spellCheck={false}
              value={names.get(name) ?? ''}
              onChange={(event) => setNames(new Map([...names, [name, event.target.value]]))}
            />
            <small>{description}</small>
          </label>
        ))}
      </div>
      {last && folder !== undefined && (
        <There folder={mount + folder} choose={(name) => setNames(new Map([...names, [last.name, name]]))} />
      )}
      {path !== undefined && one !== undefined && (
        <There
          folder={`${path}/`}
          isList={resource.canList}
          choose={(next) =>
            void navigate({ to: '/engine/$', params: { _splat: mount }, search: { at: one, name: next } })
          }
        />
      )}
      {path !== undefined && one === undefined && resource.canList && (!resource.canRead || !last) && (
        <There folder={`${path}/`} isList />
      )}
      {path !== undefined && known && (
        <>
          <ResourceActions
            key={path}
            mount={mount}
            path={path}
            resource={resource}
            may={(...any) => may(path, ...any)}
            typed={typed}
            setTyped={setTyped}
          />
          {resource.canWrite && may(path, 'create', 'update') && !mayRead ? (
            <WriteElsewhere path={path} fields={resource.fields} typed={typed} />
          ) : (
            mayRead && <CopyAs forms={copiesOf({ path, does })} />
          )}
        </>
      )}
    </section>
  );
}

interface ThereProps {
  /** With a slash at its end. */
  readonly folder: string;
  /** The API declares this list. Other folders only suggest names, and may have no list at all. */
  readonly isList?: boolean;
  /** Undefined: the entries have no page below this path. */
  readonly choose?: (name: string) => void;
}

/** What there is of a kind, to choose from. */
function There({ folder, isList = false, choose }: ThereProps): ReactElement | null {
  const { names, mayList, isPending, error } = useNames(folder);
  if (!isList && names.length === 0) return null;
  if (error) return <Failure error={error} path={folder} operation="list" />;
  if (isPending) return <Wait />;
  return (
    <>
      <h2>{mayList ? 'Existing entries' : 'Entries that your policies name'}</h2>
      {!mayList && <Needs what="The full list" capability="list" path={folder} />}
      {mayList && names.length === 0 && <p className="read">None yet.</p>}
      <Names
        names={names}
        row={(name) =>
          choose ? (
            <button type="button" className="link" onClick={() => choose(name)}>
              {name}
            </button>
          ) : (
            <span className="mono">{name}</span>
          )
        }
      />
    </>
  );
}
