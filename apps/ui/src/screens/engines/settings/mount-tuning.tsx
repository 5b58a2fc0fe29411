import { useState } from 'react';
import type { ReactElement } from 'react';
import { useParams } from '@tanstack/react-router';
import { copiesOf } from '../../../api/copies.ts';
import { PageHead } from '../../../parts/page-head.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { RowAction } from '../../admin/actions.tsx';
import { Crumbs } from '../../setup/crumbs.tsx';
import { ObjectEditor } from './object-editor.tsx';
import { useSettings } from './settings-link.tsx';
import type { Editable } from './settings-link.tsx';
import { StoredValues } from './stored-values.tsx';
import { Warnings } from './warnings.tsx';

/** `/settings/MOUNT`. */
export function MountTuning(): ReactElement {
  const { _splat: given = '' } = useParams({ strict: false });
  const mount = given.endsWith('/') ? given : `${given}/`;
  const settings = useSettings(mount);
  return (
    <>
      <Crumbs mount={mount} />
      <PageHead title={`Settings of ${mount}`} copies={copiesOf({ path: `sys/mounts/${mount}tune`, does: 'read' })} />
      {!settings && <Wait />}
      {settings?.length === 0 && <p className="read">You do not have access to the settings of this mount.</p>}
      {settings?.map((each) => (
        <SettingsSection key={each.mount + each.kind.path} {...each} />
      ))}
    </>
  );
}

function SettingsSection({ mount, kind, mayEdit }: Editable): ReactElement {
  const [isEditing, setEditing] = useState(false);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const saved = (_: string, found: readonly string[]): void => {
    setEditing(false);
    setWarnings(found);
  };
  return (
    <section aria-label={kind.title}>
      <h2>
        {kind.title}
        {mayEdit && (
          <RowAction verb={isEditing ? 'Cancel' : 'Edit'} of={kind.noun} run={() => setEditing(!isEditing)} />
        )}
      </h2>
      <Warnings warnings={warnings} />
      {isEditing ? (
        <ObjectEditor mount={mount} kind={kind} saved={saved} />
      ) : (
        <StoredValues mount={mount} kind={kind} />
      )}
    </section>
  );
}
