import { Fragment } from 'react';
import type { ReactElement } from 'react';
import { draftText } from '../../../engines/draft.ts';
import type { Draft } from '../../../engines/draft.ts';
import { listItems } from '../../../engines/list-items.ts';
import { referenceOf } from '../../../engines/references.ts';
import type { Setting, SettingGroup } from '../../../engines/setting.ts';
import { Picker } from '../../identity/picker.tsx';
import { SettingInput } from './setting-input.tsx';

interface DraftFieldsProps {
  readonly mount: string;
  readonly groups: readonly SettingGroup[];
  readonly draft: Draft;
  readonly edit: (name: string, text: string | undefined) => void;
  /** Offers to remove stored secrets. */
  readonly canRemoveSecrets: boolean;
}

/** The inputs of an object, by group. */
export function DraftFields({ mount, groups, draft, edit, canRemoveSecrets }: DraftFieldsProps): ReactElement {
  const type = ({ name }: Setting, text: string): void => edit(name, text === '' ? undefined : text);
  const members = (setting: Setting): ReactElement => (
    <Picker
      key={setting.name}
      kind={setting.name === 'group_ids' ? 'group' : 'entity'}
      label={setting.label}
      value={listItems(setting.name, draftText(draft, setting))}
      set={(ids) => type(setting, ids.join('\n'))}
    />
  );
  const input = (setting: Setting): ReactElement =>
    mount === 'identity/' && /^(entity|group)_ids$/.test(setting.name) ? (
      members(setting)
    ) : (
      <Fragment key={setting.name}>
        <SettingInput
          setting={setting}
          reference={referenceOf(mount, setting.label === 'Policies' ? 'policies' : setting.name)}
          text={draftText(draft, setting)}
          isStored={draft.stored !== undefined}
          type={(text) => type(setting, text)}
        />
        {setting.isSecret && !setting.isRequired && canRemoveSecrets && draft.stored && (
          <label className="check">
            <input
              type="checkbox"
              aria-label={`Remove the stored value: ${setting.label}`}
              checked={draft.texts.get(setting.name) === ''}
              onChange={({ target }) => edit(setting.name, target.checked ? '' : undefined)}
            />
            Remove the stored value
          </label>
        )}
      </Fragment>
    );
  return (
    <>
      {groups.map(({ title, settings, isAdvanced }) =>
        isAdvanced ? (
          <details key={title}>
            <summary>{title}</summary>
            <div>{settings.map(input)}</div>
          </details>
        ) : (
          <fieldset key={title}>
            <legend>{title}</legend>
            {settings.map(input)}
          </fieldset>
        ),
      )}
    </>
  );
}
