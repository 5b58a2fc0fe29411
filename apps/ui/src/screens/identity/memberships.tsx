import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { Open } from './dialogs.tsx';
import { recordPath } from './identity-api.ts';
import type { Access, Kind, Membership, Named, Permitted } from './identity-api.ts';
import { Commas, Section, Status, Table, useLinks } from './layout.tsx';
import { JoinGroup, RemoveMember, hasEditableMembers } from './member-dialogs.tsx';

const ANY_GROUP = recordPath('group', '*');

interface MembershipsProps {
  readonly kind: Kind;
  readonly member: Named;
  readonly access: Permitted<Access | null>;
}

function directSource(group: Membership, kind: Kind): string {
  if (group.type === 'external') return 'Set at login';
  return hasEditableMembers(group, kind) ? 'Direct member' : 'Set by SCIM';
}

/** The groups that an entity or a group is in, and why. */
export function Memberships({ kind, member, access }: MembershipsProps): ReactElement {
  const groups = access.query.data?.groups;
  const link = useLinks('group', groups ?? []);
  const { may } = useCapabilities(groups?.map(({ id }) => recordPath('group', id)) ?? []);
  const { may: mayAny } = useCapabilities([ANY_GROUP]);
  const mayLeave = (group: Membership): boolean => {
    const path = recordPath('group', group.id);
    return group.direct && hasEditableMembers(group, kind) && may(path, 'read') && may(path, 'update');
  };
  return (
    <Section
      title={kind === 'entity' ? 'Groups' : 'Parent groups'}
      action={
        mayAny(ANY_GROUP, 'update') && (
          <Open text="Add to a group" className="button small">
            <JoinGroup kind={kind} member={member} />
          </Open>
        )
      }
    >
      <Status of={access} />
      {groups && (
        <Table columns={['Group', 'Source', 'Actions']} empty="Not a member of any group.">
          {groups.map((group) => (
            <tr key={group.id}>
              <th scope="row">{link(group)}</th>
              <td>
                {group.direct && directSource(group, kind)}
                {group.via.length > 0 && (group.direct ? ', and inherited through ' : 'Inherited through ')}
                <Commas>{group.via.map(link)}</Commas>
              </td>
              <td>
                {mayLeave(group) && (
                  <span className="row">
                    <Open text="Remove" of={`from ${group.name}`} className="link bad">
                      <RemoveMember kind={kind} member={member} group={group} />
                    </Open>
                  </span>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </Section>
  );
}
