import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { entityTitle } from '../../words/entity.ts';
import { count } from '../../words/time.ts';
import { Aliases } from './aliases.tsx';
import { Open } from './dialogs.tsx';
import { EffectivePolicies } from './effective-policies.tsx';
import { groupAliases, readGroup, recordPath, useAccess, usePermitted } from './identity-api.ts';
import type { Group, Kind } from './identity-api.ts';
import { Section } from './layout.tsx';
import { AddMembers, RemoveMember, hasEditableMembers, membersOf } from './member-dialogs.tsx';
import { Memberships } from './memberships.tsx';
import { RecordList } from './record-list.tsx';
import { RecordPage } from './record-page.tsx';
import { listPath } from './search-api.ts';

export function GroupPage({ id }: { readonly id: string }): ReactElement {
  const read = usePermitted(recordPath('group', id), 'read', async () => (await readGroup(id)) ?? null);
  const access = useAccess('group', id);
  const group = read.query.data;
  const isExternal = group?.type === 'external';
  const summary = <p>{isExternal ? 'External group: each login updates its members.' : 'Internal group'}</p>;
  return (
    <RecordPage kind="group" read={read} summary={summary}>
      {group && (
        <>
          {isExternal && <Aliases kind="group" owner={group} aliases={groupAliases(group)} />}
          <Members kind="entity" group={group} />
          {!isExternal && <Members kind="group" group={group} />}
          <Memberships kind="group" member={group} access={access} />
          <EffectivePolicies kind="group" id={id} access={access} />
        </>
      )}
    </RecordPage>
  );
}

function Members({ kind, group }: { readonly kind: Kind; readonly group: Group }): ReactElement {
  const source = { kind, groupId: group.id };
  const [path, list] = [recordPath('group', group.id), listPath(source)];
  const { may } = useCapabilities([path, list]);
  const mayEdit = may(path, 'update') && hasEditableMembers(group, kind);
  const [title, one] = kind === 'entity' ? (['Members', 'member'] as const) : (['Subgroups', 'subgroup'] as const);
  const total = membersOf(group, kind).length;
  return (
    <Section
      title={title}
      action={
        mayEdit && (
          <Open text={`Add ${one}s`} className="button small">
            <AddMembers kind={kind} group={group} />
          </Open>
        )
      }
    >
      {total === 0 && <p className="read">No {one}s.</p>}
      {total > 0 && !may(list, 'list') && (
        <p className="read">
          {count(total, one)}. Their names need the <code>list</code> capability on <code>{list}</code>.
        </p>
      )}
      {total > 0 && may(list, 'list') && (
        <RecordList
          source={source}
          noun={`${one}s`}
          action={(row) =>
            mayEdit && (
              <Open text="Remove" of={entityTitle(row)} className="link bad">
                <RemoveMember kind={kind} group={group} member={{ id: row.id, name: entityTitle(row) }} />
              </Open>
            )
          }
        />
      )}
    </Section>
  );
}
