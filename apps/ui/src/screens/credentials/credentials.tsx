import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { useRoles } from '../../credentials/use-roles.ts';
import { Wait } from '../../parts/wait.tsx';
import { RoleList } from './role-list.tsx';

/** What the token can request, from one mount or from all. */
export function Credentials({ mount }: { readonly mount?: string }): ReactElement {
  const { data, error, isPending } = useRoles(mount === undefined ? {} : { path: mount });
  const title = mount === undefined ? 'Credentials and certificates' : 'Credentials';
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {isPending && <Wait />}
      {error && <p className="warn">The roles could not be checked. {sentenceOf(error)}</p>}
      {data?.roles.length === 0 && !data.isPartial && data.failed.length === 0 && (
        <p className="read">
          Found no role that you may use. Roles give out database users, certificates and cloud keys on request.
        </p>
      )}
      {data && <RoleList {...data} />}
    </section>
  );
}
