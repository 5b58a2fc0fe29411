import type { ReactElement } from 'react';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { DialogHost, Open } from './dialogs.tsx';
import { EntityPage } from './entity-page.tsx';
import { GroupPage } from './group-page.tsx';
import { Denied } from './layout.tsx';
import { CreateRecord } from './record-dialogs.tsx';
import { RecordList } from './record-list.tsx';
import { listPath } from './search-api.ts';

const ENTITIES = listPath({ kind: 'entity' });
const GROUPS = listPath({ kind: 'group' });

/** `/identity`: the lists, `?entity=ID` or `?group=ID`. */
export function Identity(): ReactElement {
  const { entity, group, list } = useSearch({ from: '/identity' });
  return (
    <DialogHost key={entity ?? group}>
      {entity ? <EntityPage id={entity} /> : group ? <GroupPage id={group} /> : <Lists list={list} />}
    </DialogHost>
  );
}

function Lists({ list }: { readonly list: string | undefined }): ReactElement {
  const navigate = useNavigate();
  const { may, known } = useCapabilities([ENTITIES, GROUPS, 'identity/entity', 'identity/group']);
  const [seesEntities, seesGroups] = [may(ENTITIES, 'list'), may(GROUPS, 'list')];
  const kind = seesGroups && (list === 'groups' || !seesEntities) ? 'group' : 'entity';
  return (
    <>
      <PageHead
        title="Identity"
        copies={copiesOf({ path: `identity/${kind}/id`, does: 'list' })}
        action={
          may(`identity/${kind}`, 'update') && (
            <Open text={`New ${kind}`} className="button primary">
              <CreateRecord kind={kind} />
            </Open>
          )
        }
      >
        <p>An entity is a person or machine across its logins. A group grants policies to its members.</p>
      </PageHead>
      {seesEntities && seesGroups && (
        <div className="bar">
          <ChoiceBar
            label="Entities or groups"
            choices={['Entities', 'Groups']}
            chosen={kind === 'group' ? 'Groups' : 'Entities'}
            choose={(to) =>
              void navigate({ to: '/identity', search: { list: to === 'Groups' ? 'groups' : 'entities' } })
            }
          />
        </div>
      )}
      {(seesEntities || seesGroups) && <RecordList key={kind} source={{ kind }} />}
      {known && !seesEntities && !seesGroups && <Denied path={ENTITIES} operation="list" />}
    </>
  );
}
