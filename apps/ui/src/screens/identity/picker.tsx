import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Bound } from '../../editor/use-form-draft.ts';
import { useSettled } from '../../parts/use-settled.ts';
import { noMatch } from '../../words/searched.ts';
import { CheckField, TextField, toggled } from './fields.tsx';
import type { Kind } from './identity-api.ts';
import { NewUsers } from './new-users.tsx';
import { NAMES_MAX, PLURAL, labelOf, listPath, useNames, useRows } from './search-api.ts';
import type { Row } from './search-api.ts';

const MATCHES_MAX = 6;

interface PickerProps extends Bound<readonly string[]> {
  readonly kind: Kind;
  readonly label: string;
  /** Whether a match may be chosen. */
  readonly accepts?: (row: Row) => boolean;
}

/** Chooses entities or groups by a search on the server. Its value is their IDs. */
export function Picker({ kind, label, accepts = () => true, value, set }: PickerProps): ReactElement {
  const [text, setText] = useState('');
  const search = useSettled(text).trim();
  const path = listPath({ kind });
  const { may, known } = useCapabilities([path]);
  const { data, error, isPlaceholderData } = useRows({ kind }, { search, limit: MATCHES_MAX + 1 }, search !== '');
  const found = search === '' ? undefined : data;
  const matches = found?.slice(0, MATCHES_MAX).filter(accepts);
  const nameOf = useNames(kind, value);
  return (
    <div
      className="picker"
      onKeyDown={(event) => {
        // Enter in the search field must not submit the form.
        if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
      }}
    >
      {known && !may(path, 'list') ? (
        <p>
          Choosing {PLURAL[kind]} needs the <code>list</code> capability on <code>{path}</code>.
        </p>
      ) : (
        <TextField label={label} hint="Search by name, alias or ID." value={text} set={setText} />
      )}
      {matches?.map((row) => (
        <CheckField
          key={row.id}
          label={labelOf(row)}
          value={value.includes(row.id)}
          set={(on) => set(toggled(value, row.id, on))}
        />
      ))}
      <p className="hint" role="status">
        {error && sentenceOf(error)}
        {found && found.length > MATCHES_MAX
          ? 'There are more matches. Type more to narrow them down.'
          : matches?.length === 0 && noMatch(`${PLURAL[kind]} to choose`, search)}
        {kind === 'entity' &&
          found?.length === 0 &&
          ' A user has no entity before the first login, unless you create one with an alias.'}
      </p>
      {kind === 'entity' && found && found.length <= MATCHES_MAX && !isPlaceholderData && (
        <NewUsers search={search} found={found} choose={(id) => set(toggled(value, id, true))} />
      )}
      {value.length > 0 && (
        <div className="row">
          {value.slice(0, NAMES_MAX).map((id) => (
            <button
              key={id}
              type="button"
              className="button small"
              aria-label={`Deselect ${nameOf(id)}`}
              onClick={() => set(toggled(value, id, false))}
            >
              {nameOf(id)} <span aria-hidden="true">×</span>
            </button>
          ))}
          {value.length > NAMES_MAX && `and ${String(value.length - NAMES_MAX)} more`}
        </div>
      )}
    </div>
  );
}
