import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { writeAfterCheck } from '../../api/unseen-change.ts';
import { Dialog } from './dialogs.tsx';
import { readGroup, recordPath } from './identity-api.ts';
import type { Group, Kind, Named } from './identity-api.ts';
import { Picker } from './picker.tsx';
import { TextField } from './fields.tsx';
import { namespace } from '../../api/namespace.ts';

export const membersOf = (group: Group, kind: Kind): readonly string[] =>
  (kind === 'entity' ? group.member_entity_ids : group.member_group_ids) ?? [];

/** Logins set the members of an external group, and a SCIM client the entities in its groups. */
export const hasEditableMembers = (group: Pick<Group, 'type' | 'scim_client_id'>, kind: Kind): boolean =>
  group.type === 'internal' && (kind === 'group' || group.scim_client_id === undefined);

/** The API replaces the whole list, so the change is applied to a fresh read: that keeps other users' changes. */
function changeMembers(id: string, kind: Kind, change: (ids: readonly string[]) => readonly string[]): Promise<void> {
  return writeAfterCheck(
    (options) => readGroup(id, options),
    async (headers, group) => {
      if (!group) throw new ApiError(409, 'Somebody else deleted this group');
      const ids = [...new Set(change(membersOf(group, kind)))];
      const members = kind === 'entity' ? { member_entity_ids: ids } : { member_group_ids: ids };
      await ask('POST identity/group/id/{id}', { id, ...members }, { headers });
    },
  );
}

export function AddMembers({ kind, group }: { readonly kind: Kind; readonly group: Group }): ReactElement {
  const [picked, setIds] = useState<readonly string[]>([]);
  const [typed, setTyped] = useState('');
  const ids = [...picked, ...typed.split(/[\s,]+/).filter((id) => id !== '')];
  const noun = kind === 'entity' ? 'members' : 'subgroups';
  return (
    <Dialog
      title={`Add ${noun} to ${group.name}`}
      action="Add"
      isReady={ids.length > 0}
      done={`Added ${noun} to ${group.name}`}
      act={() => changeMembers(group.id, kind, (present) => [...present, ...ids])}
    >
      <Picker
        kind={kind}
        label={kind === 'entity' ? 'Entities' : 'Groups'}
        accepts={({ id }) => id !== group.id}
        value={picked}
        set={setIds}
      />
      {namespace() !== '' && (
        <TextField label="IDs from a parent namespace" hint="Separated by commas." value={typed} set={setTyped} />
      )}
    </Dialog>
  );
}

interface MemberProps {
  readonly kind: Kind;
  readonly member: Named;
}

/** One group at a time: a change of several would not be atomic. */
export function JoinGroup({ kind, member }: MemberProps): ReactElement {
  const [ids, setIds] = useState<readonly string[]>([]);
  const [id = ''] = ids;
  const path = recordPath('group', id);
  const { may, known } = useCapabilities(id === '' ? [] : [path]);
  const mayJoin = may(path, 'read') && may(path, 'update');
  return (
    <Dialog
      title={`Add ${member.name} to a group`}
      action="Add"
      isReady={mayJoin}
      done={`Added ${member.name} to the group`}
      act={() => changeMembers(id, kind, (present) => [...present, member.id])}
    >
      <Picker
        kind="group"
        label="Internal group"
        accepts={(row) => row.type === 'internal' && row.id !== member.id}
        value={ids}
        set={(chosen) => setIds(chosen.slice(-1))}
      />
      {known && !mayJoin && <p>Your policies do not let you change this group.</p>}
    </Dialog>
  );
}

export const RemoveMember = ({ kind, member, group }: MemberProps & { readonly group: Named }): ReactElement => (
  <Dialog
    title={`Remove ${member.name} from ${group.name}?`}
    action="Remove"
    takesAway
    done={`Removed ${member.name} from ${group.name}`}
    act={() => changeMembers(group.id, kind, (present) => present.filter((id) => id !== member.id))}
  >
    <p>{kind === 'entity' ? 'It loses' : 'Its members lose'} the policies of this group immediately.</p>
  </Dialog>
);
