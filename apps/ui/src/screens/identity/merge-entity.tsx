import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError, detailOf } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { assertUnchanged } from '../../api/conflict.ts';
import { ifMatch } from '../../api/preconditions.ts';
import { entityTitle } from '../../words/entity.ts';
import { Dialog } from './dialogs.tsx';
import { CheckField, SelectField, pairsOf } from './fields.tsx';
import { readEntity, recordPath, usePermitted } from './identity-api.ts';
import type { Entity } from './identity-api.ts';
import { Status } from './layout.tsx';
import { Picker } from './picker.tsx';
import { aliasText, labelOf, mountOf } from './search-api.ts';

/** What the preview of a merge depends on. */
const previewed = (entity: Entity | undefined) =>
  entity && {
    aliases: entity.aliases.map(({ id, name, mount_accessor: accessor }) => [id, name, accessor]),
    groups: entity.group_ids,
    policies: entity.policies,
    metadata: entity.metadata,
    disabled: entity.disabled,
  };

/** Reads an entity again. @throws ApiError 409 unless it is as the preview shows it */
async function etagOfPreviewed(entity: Entity): Promise<string | undefined> {
  let etag: string | undefined;
  const current = await readEntity(entity.id, { onEtag: (received) => (etag = received) });
  assertUnchanged(previewed(entity), previewed(current));
  return etag;
}

/** Pairs of aliases on one auth mount, of which one must go. */
const clashesOf = (target: Entity, source: Entity) =>
  target.aliases.flatMap((own) =>
    source.aliases.filter((other) => other.mount_accessor === own.mount_accessor).map((other) => ({ own, other })),
  );

const useEntity = (id: string) =>
  usePermitted(recordPath('entity', id), 'read', async () => (await readEntity(id)) ?? null);

/** Merges another entity into `target`, after a preview. */
export function MergeEntity({ target: opened }: { readonly target: Entity }): ReactElement {
  const [ids, setIds] = useState<readonly string[]>([]);
  const [kept, setKept] = useState<Readonly<Record<string, string>>>({});
  const [force, setForce] = useState(false);
  const target = useEntity(opened.id).query.data ?? opened;
  const read = useEntity(ids[0] ?? opened.id);
  const source = ids.length > 0 ? read.query.data : undefined;
  const clashes = source ? clashesOf(target, source) : [];
  const merge = async (): Promise<void> => {
    const etags = [];
    for (const entity of [target, ...(source ? [source] : [])]) etags.push(await etagOfPreviewed(entity));
    const fields = {
      to_entity_id: target.id,
      from_entity_ids: ids,
      conflicting_alias_ids_to_keep: clashes.flatMap(({ other }) => kept[other.id] ?? []),
      force,
    };
    try {
      await ask('POST identity/entity/merge', fields, { headers: ifMatch(...etags) });
    } catch (error) {
      if (!detailOf(error, 'cas-mismatch')) throw error;
      throw new ApiError(409, 'Somebody else changed one of these entities. Review the preview, and merge again');
    }
  };
  return (
    <Dialog
      title={`Merge an entity into ${labelOf(target)}`}
      action="Merge entities"
      takesAway
      isReady={Boolean(source)}
      done={`Merged ${source ? entityTitle(source) : ''} into ${entityTitle(target)}`}
      act={merge}
    >
      <Picker
        kind="entity"
        label="Entity to merge"
        accepts={({ id }) => id !== target.id}
        value={ids}
        set={(chosen) => setIds(chosen.slice(-1))}
      />
      {ids.length > 0 && <Status of={read} />}
      {source && <Preview target={target} source={source} />}
      {clashes.map(({ own, other }) => (
        <SelectField
          key={other.id}
          label={`Alias to keep at ${mountOf(own)}`}
          options={[own, other].map(({ id, name }) => [id, name])}
          value={kept[other.id] ?? ''}
          set={(id) => setKept({ ...kept, [other.id]: id })}
        />
      ))}
      {source && (
        <CheckField
          label={`If both have a TOTP secret for one method, discard that of ${entityTitle(source)}`}
          value={force}
          set={setForce}
        />
      )}
    </Dialog>
  );
}

function Preview({ target, source }: { readonly target: Entity; readonly source: Entity }): ReactElement {
  const policies = (source.policies ?? []).filter((name) => !target.policies?.includes(name));
  const keys = pairsOf(source.metadata).flatMap(([key, value]) => (target.metadata?.[key] === value ? [] : key));
  return (
    <>
      <p>
        <b>{labelOf(source)}</b> is deleted. Its tokens, groups and aliases go to <b>{labelOf(target)}</b>. This cannot
        be undone.
      </p>
      {source.aliases.length > 0 && <p>Its aliases: {source.aliases.map(aliasText).join(', ')}</p>}
      {policies.length > 0 && <p className="warn">Policies that are not carried over: {policies.join(', ')}</p>}
      {keys.length > 0 && <p className="warn">Metadata that is not carried over: {keys.join(', ')}</p>}
      {source.disabled !== target.disabled && (
        <p className="warn">
          {source.disabled
            ? `${entityTitle(source)} is disabled. First enable it, or disable ${entityTitle(target)}.`
            : `${entityTitle(target)} is disabled. The logins and tokens of ${entityTitle(source)} will be rejected.`}
        </p>
      )}
    </>
  );
}
