import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { useAuthMounts } from './auth-mounts.ts';
import { DialogHost, Open } from './dialogs.tsx';
import { DeleteEnforcement, EnforcementDialog } from './enforcement-dialogs.tsx';
import type { Permitted } from './identity-api.ts';
import { Section, Status, Table } from './layout.tsx';
import { DeleteMethod, MethodDialog, methodPath } from './method-dialogs.tsx';
import { ENFORCEMENTS, METHODS, TYPE_NAMES, methodName, useEnforcements, useMethods } from './mfa-api.ts';
import type { Enforcement, Method, MethodType } from './mfa-api.ts';
import { useNames } from './search-api.ts';

const TYPES = Object.keys(TYPE_NAMES) as readonly MethodType[];
/** Groups or entities that a row names; the edit form has the rest. */
const NAMED_MAX = 3;

interface Lists {
  readonly methods: Permitted<readonly Method[]>;
  readonly enforcements: Permitted<readonly Enforcement[]>;
}

/** `/mfa`: MFA methods and login enforcements. */
export function Mfa(): ReactElement {
  const lists = { methods: useMethods(), enforcements: useEnforcements() };
  return (
    <DialogHost>
      <PageHead
        title="Multi-factor authentication"
        copies={copiesOf({ path: ENFORCEMENTS.slice(0, -1), does: 'list' })}
      >
        <p>A method verifies a second factor. A login enforcement says which logins need one.</p>
      </PageHead>
      <Methods {...lists} />
      <Enforcements {...lists} />
      {namespace() !== '' && <p className="foot">Enforcements of parent namespaces apply too, and are not listed.</p>}
    </DialogHost>
  );
}

function Methods({ methods, enforcements }: Lists): ReactElement {
  const { data } = methods.query;
  const { may: mayCreate } = useCapabilities(TYPES.map((type) => METHODS + type));
  const { may } = useCapabilities(data?.map(methodPath) ?? []);
  const usersOf = ({ id }: Method): string | undefined =>
    enforcements.query.data?.flatMap(({ name, mfa_method_ids: ids }) => (ids.includes(id) ? name : [])).join(', ');
  return (
    <Section title="Methods">
      <Status of={methods} />
      {data && (
        <>
          <Table columns={['Name', 'Type', 'Used by', 'Actions']} empty="No MFA methods yet.">
            {data.map((method) => (
              <tr key={method.id}>
                <th scope="row">{methodName(method)}</th>
                <td>
                  {TYPE_NAMES[method.type]}
                  {method.enable_self_enrollment === true && ', self-enrollment'}
                </td>
                <td>{(usersOf(method) ?? 'Unknown') || 'No enforcement'}</td>
                <td>
                  <span className="row">
                    {may(methodPath(method), 'update') && (
                      <Open text="Edit" of={`method ${methodName(method)}`} className="link">
                        <MethodDialog type={method.type} method={method} />
                      </Open>
                    )}
                    {may(methodPath(method), 'delete') && !usersOf(method) && (
                      <Open text="Delete" of={`method ${methodName(method)}`} className="link bad">
                        <DeleteMethod method={method} />
                      </Open>
                    )}
                  </span>
                </td>
              </tr>
            ))}
          </Table>
          <p className="row">
            {TYPES.filter((type) => mayCreate(METHODS + type, 'update')).map((type) => (
              <Open key={type} text={`New ${TYPE_NAMES[type]} method`}>
                <MethodDialog type={type} />
              </Open>
            ))}
          </p>
        </>
      )}
    </Section>
  );
}

/** Looks up the names for all rows at once. @returns the logins that an enforcement applies to, a line for each kind */
function useTargets(all: readonly Enforcement[]): (enforcement: Enforcement) => readonly string[] {
  const mounts = useAuthMounts();
  const first = (ids: readonly string[]): readonly string[] => ids.slice(0, NAMED_MAX);
  const groupName = useNames(
    'group',
    all.flatMap(({ identity_group_ids: ids }) => first(ids)),
  );
  const entityName = useNames(
    'entity',
    all.flatMap(({ identity_entity_ids: ids }) => first(ids)),
  );
  const pathOf = (id: string): string => mounts?.find(({ accessor }) => accessor === id)?.path ?? id;
  const line = (label: string, ids: readonly string[], nameOf: (id: string) => string): readonly string[] => {
    const more = ids.length > NAMED_MAX ? ` and ${String(ids.length - NAMED_MAX)} more` : '';
    return ids.length > 0 ? [`${label}: ${first(ids).map(nameOf).join(', ')}${more}`] : [];
  };
  return (enforcement) => [
    ...line('Auth methods', enforcement.auth_method_accessors, pathOf),
    ...line('Types', enforcement.auth_method_types, String),
    ...line('Groups', enforcement.identity_group_ids, groupName),
    ...line('Entities', enforcement.identity_entity_ids, entityName),
  ];
}

function Enforcements({ methods, enforcements }: Lists): ReactElement {
  const { data } = enforcements.query;
  const { may: mayCreate } = useCapabilities([`${ENFORCEMENTS}*`]);
  const { may } = useCapabilities(data?.map(({ name }) => ENFORCEMENTS + name) ?? []);
  const targetsOf = useTargets(data ?? []);
  const nameOf = (id: string): string => methods.query.data?.find((method) => method.id === id)?.name || id;
  return (
    <Section title="Login enforcements">
      <Status of={enforcements} />
      {data && (
        <Table columns={['Name', 'Methods', 'Applies to', 'Actions']} empty="No login enforcements yet.">
          {data.map((enforcement) => (
            <tr key={enforcement.name}>
              <th scope="row">{enforcement.name}</th>
              <td>{enforcement.mfa_method_ids.map(nameOf).join(' or ')}</td>
              <td>
                {targetsOf(enforcement).map((line) => (
                  <div key={line}>{line}</div>
                ))}
              </td>
              <td>
                <span className="row">
                  {may(ENFORCEMENTS + enforcement.name, 'update') && (
                    <Open text="Edit" of={`enforcement ${enforcement.name}`} className="link">
                      <EnforcementDialog enforcement={enforcement} />
                    </Open>
                  )}
                  {may(ENFORCEMENTS + enforcement.name, 'delete') && (
                    <Open text="Delete" of={`enforcement ${enforcement.name}`} className="link bad">
                      <DeleteEnforcement name={enforcement.name} />
                    </Open>
                  )}
                </span>
              </td>
            </tr>
          ))}
        </Table>
      )}
      {data && Boolean(methods.query.data?.length) && mayCreate(`${ENFORCEMENTS}*`, 'update') && (
        <p className="row">
          <Open text="New login enforcement">
            <EnforcementDialog />
          </Open>
        </p>
      )}
    </Section>
  );
}
