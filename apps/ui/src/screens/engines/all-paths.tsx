import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { resourcesOf } from '../../engines/api-document.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { Failure } from '../../parts/failure.tsx';
import { Wait } from '../../parts/wait.tsx';
import { ResourcePage } from './resource-page.tsx';

interface AllPathsProps {
  /** With a slash at its end. */
  readonly mount: string;
  /** The path that is shown; the first one where there is none of that name. */
  readonly at: string | undefined;
  /** The one that is looked at, of those at the path. */
  readonly name: string | undefined;
}

/** Whether a path such as `users/{username}` is that of one thing of the list at `users`. */
const isOneOf = (template: string, list: string): boolean =>
  template.startsWith(`${list}/{`) && template.indexOf('}') === template.length - 1;

const showInList = (link: HTMLElement | null): void => link?.scrollIntoView({ block: 'nearest' });

/** Any engine or login, by the fields that it declares. */
export function AllPaths({ mount, at, name }: AllPathsProps): ReactElement {
  const { data, error, isPending, refetch } = useApiDocument(mount);
  const resources = data ? resourcesOf(data, mount) : [];
  const chosen = resources.find(({ template }) => template === at) ?? resources[0];
  return (
    <>
      {error && <Failure error={error} path="sys/internal/specs/openapi" retry={refetch} />}
      {isPending && <Wait />}
      {data && !chosen && <p className="read">You do not have access to any path of this mount.</p>}
      {chosen && (
        <div className="resources">
          <nav aria-label="API paths">
            {resources.map(({ template }) => (
              <Link
                key={template}
                ref={template === chosen.template ? showInList : undefined}
                to="/engine/$"
                params={{ _splat: mount }}
                search={{ at: template }}
                aria-current={template === chosen.template ? 'page' : undefined}
              >
                {template}
              </Link>
            ))}
          </nav>
          <ResourcePage
            key={`${mount}${chosen.template} ${name ?? ''}`}
            mount={mount}
            resource={chosen}
            one={resources.find(({ template }) => isOneOf(template, chosen.template))?.template}
            name={name}
          />
        </div>
      )}
    </>
  );
}
