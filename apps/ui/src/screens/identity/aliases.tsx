import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { readEtag } from '../../api/read-etag.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import type { Bound } from '../../editor/use-form-draft.ts';
import { useAuthMounts } from './auth-mounts.ts';
import { Dialog, Open } from './dialogs.tsx';
import { PairsField, SelectField, TextField, metadataOf, nameOf, pairsOf } from './fields.tsx';
import type { Option } from './fields.tsx';
import { groupAliases, readEntity, readGroup } from './identity-api.ts';
import type { Alias, Kind, Named } from './identity-api.ts';
import { Section, Table } from './layout.tsx';
import { aliasText, mountOf } from './search-api.ts';

interface OwnerProps {
  readonly kind: Kind;
  readonly owner: Named;
}

const NAME_HINTS = {
  entity: 'As the auth method knows it: a username, an AppRole role ID, or the user claim of a JWT.',
  group: 'The name of the group as the auth method reports it at login.',
} as const;

/** The aliases of an entity, or the one of an external group. */
export function Aliases({ kind, owner, aliases }: OwnerProps & { readonly aliases: readonly Alias[] }): ReactElement {
  const base = `identity/${kind}-alias`;
  const { may } = useCapabilities(aliases.map(({ id }) => `${base}/id/${id}`));
  // A query of its own: the button stays, and gets the focus back, while the rows change.
  const mayAdd = useCapabilities([base]).may(base, 'update') && (kind === 'entity' || aliases.length === 0);
  return (
    <Section
      title={kind === 'entity' ? 'Aliases' : 'Alias'}
      action={
        mayAdd && (
          <Open text="Add an alias" className="button small">
            <AliasDialog kind={kind} owner={owner} />
          </Open>
        )
      }
    >
      <Table columns={['Name', 'Auth method', 'Actions']} empty={`No alias: no login maps to this ${kind} yet.`}>
        {aliases.map((alias) => (
          <tr key={alias.id}>
            <th scope="row">{alias.name}</th>
            <td>{mountOf(alias)}</td>
            <td>
              <span className="row">
                {may(`${base}/id/${alias.id}`, 'update') && (
                  <Open text="Edit" of={`alias ${aliasText(alias)}`} className="link">
                    <AliasDialog kind={kind} owner={owner} alias={alias} />
                  </Open>
                )}
                {may(`${base}/id/${alias.id}`, 'delete') && (
                  <Open text="Delete" of={`alias ${aliasText(alias)}`} className="link bad">
                    <DeleteAlias kind={kind} owner={owner} alias={alias} />
                  </Open>
                )}
              </span>
            </td>
          </tr>
        ))}
      </Table>
    </Section>
  );
}

async function readAliases(kind: Kind, id: string): Promise<readonly Alias[]> {
  if (kind === 'entity') return (await readEntity(id))?.aliases ?? [];
  const group = await readGroup(id);
  return group ? groupAliases(group) : [];
}

const valuesOf = (alias?: Alias) => ({
  name: alias?.name ?? '',
  mount_accessor: alias?.mount_accessor ?? '',
  custom_metadata: pairsOf(alias?.custom_metadata),
});

function AliasDialog({ kind, owner, alias }: OwnerProps & { readonly alias?: Alias }): ReactElement {
  const draft = useFormDraft(valuesOf(alias));
  const save = async (): Promise<unknown> => {
    const { custom_metadata: pairs, mount_accessor: accessor } = draft.values;
    // A stored name stays as it is: logins may depend on its spaces.
    const name = draft.edits.name === undefined ? draft.values.name : nameOf('Alias name', draft.edits.name);
    const names = { name, mount_accessor: accessor };
    const metadata = draft.edits.custom_metadata ? { custom_metadata: metadataOf(pairs) } : {};

    if (alias) {
      const { id } = alias;
      const check = async (): Promise<void> => {
        await readEtag(`identity/${kind}-alias/id/${id}`);
        const current = (await readAliases(kind, owner.id)).find((other) => other.id === id);
        draft.check(current && valuesOf(current));
      };
      return checkedWrite<unknown>(check, () =>
        kind === 'entity'
          ? ask('POST identity/entity-alias/id/{id}', { id, ...names, ...metadata })
          : ask('POST identity/group-alias/id/{id}', { id, ...names }),
      );
    }
    const created = { ...names, canonical_id: owner.id, create_only: true };
    if (kind === 'entity') return ask('POST identity/entity-alias', { ...created, ...metadata });
    return ask('POST identity/group-alias', created);
  };
  return (
    <Dialog
      title={alias ? `Edit alias ${alias.name}` : `Add an alias to ${owner.name}`}
      action={alias ? 'Save' : 'Add'}
      done={`${alias ? 'Saved' : 'Added'} alias ${draft.values.name.trim()}`}
      act={save}
    >
      <TextField label="Alias name" hint={NAME_HINTS[kind]} required {...draft.bind('name')} />
      <MountField {...draft.bind('mount_accessor')} />
      {kind === 'entity' && <PairsField label="Custom metadata" {...draft.bind('custom_metadata')} />}
    </Dialog>
  );
}

function MountField(bound: Bound<string>): ReactElement | null {
  const options = useAuthMounts()?.map(({ accessor, path }): Option => [accessor, path]);
  if (!options) return null;
  if (options.some(([accessor]) => bound.value === '' || accessor === bound.value))
    return <SelectField label="Auth method" options={options} {...bound} />;
  return <TextField label="Mount accessor" required {...bound} />;
}

const DeleteAlias = ({ kind, owner, alias }: OwnerProps & { readonly alias: Alias }): ReactElement => (
  <Dialog
    title={`Delete alias ${alias.name}?`}
    action="Delete alias"
    takesAway
    done={`Deleted alias ${alias.name}`}
    act={() => ask(`DELETE identity/${kind}-alias/id/{id}`, { id: alias.id })}
  >
    <p>
      {kind === 'entity'
        ? `The next login as ${aliasText(alias)} creates a new entity, without the policies, groups and MFA of ${owner.name}.`
        : `Logins at ${mountOf(alias)} no longer add members to ${owner.name}.`}
    </p>
  </Dialog>
);
