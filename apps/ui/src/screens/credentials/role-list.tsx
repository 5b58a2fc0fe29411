import { Suspense, lazy, useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import type { FoundRoles, Role } from '../../credentials/find-roles.ts';
import type { RoleAction } from '../../credentials/role-kinds.ts';
import { isPattern } from '../../engines/granted-names.ts';
import { Conditions } from '../../parts/conditions.tsx';
import { Wait } from '../../parts/wait.tsx';
import { listed } from '../../words/time.ts';
import './roles.css';

const RoleRequest = lazy(async () => ({ default: (await import('./role-request.tsx')).RoleRequest }));

const SHOWN_FIRST = 6;

/** Roles, each with the buttons that request a credential from it. */
export function RoleList({ roles, isPartial, failed }: FoundRoles): ReactElement {
  const [isWhole, setWhole] = useState(false);
  return (
    <>
      <ul className="roles">
        {(isWhole ? roles : roles.slice(0, SHOWN_FIRST)).map((role) => (
          <RoleItem key={role.mount.path + role.title + role.name} role={role} />
        ))}
      </ul>
      {roles.length > SHOWN_FIRST && (
        <p className="foot">
          <button type="button" className="link" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
            {isWhole ? 'Show fewer' : `Show all ${String(roles.length)} roles`}
          </button>
        </p>
      )}
      {isPartial && <p className="foot">Not all roles were checked. Look for others under Engines and auth.</p>}
      {failed.length > 0 && <p className="warn">{listed(failed)} could not be listed.</p>}
    </>
  );
}

function RoleItem({ role }: { readonly role: Role }): ReactElement {
  const { mount, name, title, actions } = role;
  const [open, setOpen] = useState<RoleAction>();
  const close = useCallback(() => setOpen(undefined), []);
  const shownName = name === '*' ? 'Any role' : isPattern(name) ? `Roles named ${name}` : name;
  return (
    <li>
      <div className="row">
        <span className="role-name">
          <b>{shownName}</b>{' '}
          <small>
            {title} from {mount.path}
          </small>
        </span>
        <Conditions of={actions.flatMap(({ conditions }) => conditions)} />
        {actions
          .filter(({ template }) => !open || template === open.template)
          .map((action) => {
            const label = open ? 'Close' : action.label;
            return (
              <button
                key={action.template}
                type="button"
                className="button small"
                aria-label={`${label}: ${shownName} in ${mount.path}`}
                // A double click would discard the credential that it requests.
                onClick={({ detail }) => detail < 2 && setOpen(open ? undefined : action)}
              >
                {label}
              </button>
            );
          })}
      </div>
      {open && (
        <div className="role-request">
          <Suspense fallback={<Wait />}>
            <RoleRequest role={role} action={open} close={close} />
          </Suspense>
        </div>
      )}
    </li>
  );
}
