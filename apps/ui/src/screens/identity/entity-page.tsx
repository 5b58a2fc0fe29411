import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { entityTitle } from '../../words/entity.ts';
import { RemoveLink } from '../access/access-links.tsx';
import { REPORT } from '../incident/incident-api.ts';
import { Aliases } from './aliases.tsx';
import { Open } from './dialogs.tsx';
import { EffectivePolicies } from './effective-policies.tsx';
import { EntityMfa } from './entity-mfa.tsx';
import { readEntity, recordPath, useAccess, usePermitted } from './identity-api.ts';
import { Memberships } from './memberships.tsx';
import { MergeEntity } from './merge-entity.tsx';
import { ToggleEntity } from './record-dialogs.tsx';
import { RecordPage } from './record-page.tsx';

const MERGE = 'identity/entity/merge';

export function EntityPage({ id }: { readonly id: string }): ReactElement {
  const path = recordPath('entity', id);
  const read = usePermitted(path, 'read', async () => (await readEntity(id)) ?? null);
  const access = useAccess('entity', id);
  const entity = read.query.data;
  const { may } = useCapabilities([path, MERGE, REPORT]);
  const actions = entity && (
    <>
      {may(MERGE, 'update') && (
        <Open text="Merge">
          <MergeEntity target={entity} />
        </Open>
      )}
      {may(REPORT, 'update') && may(REPORT, 'sudo') && (
        <Link className="button" to="/incident" search={{ entity: id }}>
          Investigate
        </Link>
      )}
      {may(path, 'update') && (
        <Open text={entity.disabled ? 'Enable' : 'Disable'}>
          <ToggleEntity entity={entity} />
        </Open>
      )}
      <RemoveLink name={id} />
    </>
  );
  const named = { id, name: entity ? entityTitle(entity) : id };
  const summary = (
    <p>
      {entity?.disabled ? <b className="warn">Disabled: its logins and tokens are rejected.</b> : 'Entity, enabled'}
    </p>
  );
  return (
    <RecordPage kind="entity" read={read} summary={summary} actions={actions}>
      {entity && (
        <>
          <Aliases kind="entity" owner={named} aliases={entity.aliases} />
          <Memberships kind="entity" member={named} access={access} />
          <EffectivePolicies kind="entity" id={id} access={access} />
          <EntityMfa entity={entity} access={access} />
        </>
      )}
    </RecordPage>
  );
}
