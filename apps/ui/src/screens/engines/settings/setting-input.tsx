import { useId } from 'react';
import type { ReactElement } from 'react';
import { splitsAtCommas } from '../../../engines/list-items.ts';
import { POLICY_REFERENCE } from '../../../engines/references.ts';
import type { Reference } from '../../../engines/references.ts';
import { BLOCK_END, displayOf } from '../../../engines/setting.ts';
import type { Setting } from '../../../engines/setting.ts';
import { NamePicker } from '../../../parts/name-picker.tsx';
import './settings.css';

interface SettingInputProps {
  readonly setting: Setting;
  readonly text: string;
  readonly type: (text: string) => void;
  /** The object exists: an empty secret stays as it is. */
  readonly isStored?: boolean;
  readonly disabled?: boolean;
  readonly reference?: Reference | undefined;
}

const HINTS: Readonly<Partial<Record<Setting['format'], string>>> = {
  lines: 'One per line.',
  duration: 'A duration, such as 30m or 24h.',
  json: 'JSON.',
};

const ROWS_MAX = 10;
const rowsOf = (text: string): number => Math.min(Math.max(text.split('\n').length, 2), ROWS_MAX);

/** One setting with its label, its description and its API name. */
export function SettingInput(props: SettingInputProps): ReactElement {
  const { label, description, format, name, isRequired } = props.setting;
  const id = useId();
  const hint = format === 'lines' && splitsAtCommas(name) ? 'One per line, or comma-separated.' : HINTS[format];
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <Control {...props} id={id} />
      {props.reference && (
        <NamePicker
          reference={props.reference}
          text={props.text}
          type={props.type}
          separator={format === 'lines' ? '\n' : props.reference === POLICY_REFERENCE ? ',' : undefined}
        />
      )}
      <small id={`${id}-hint`}>
        {[isRequired && 'Required.', description, hint].filter(Boolean).join(' ')} {name !== '' && <code>{name}</code>}
      </small>
    </div>
  );
}

function Control({
  setting,
  text,
  type,
  isStored,
  disabled,
  id,
}: SettingInputProps & { readonly id: string }): ReactElement {
  const { format, choices, isSecret, fallback } = setting;
  const usual = !isStored && fallback !== '' ? `Default: ${displayOf(setting, fallback)}` : '';
  const shared = {
    id,
    'data-field': setting.name,
    disabled,
    value: text,
    required: setting.isRequired,
    'aria-describedby': `${id}-hint`,
    onChange: (event: { target: { value: string } }) => type(event.target.value),
  };
  if (choices)
    return (
      <select {...shared}>
        {(!isStored || text === '') && <option value="">{usual || (setting.isRequired ? 'Choose' : 'Default')}</option>}
        {[...new Set([...choices, text])].filter(Boolean).map((choice) => (
          <option key={choice} value={choice}>
            {displayOf(setting, choice)}
          </option>
        ))}
      </select>
    );
  const typed = {
    ...shared,
    spellCheck: false,
    placeholder: isSecret && isStored && !setting.isRequired ? 'Unchanged' : usual,
  };
  if (format === 'blocks') {
    const blocks = text.split(BLOCK_END);
    return (
      <>
        {blocks.map((block, at) => (
          <textarea
            {...typed}
            key={at}
            {...(at > 0 && { id: `${id}-${String(at)}`, 'aria-label': `${setting.label}, ${String(at + 1)}` })}
            value={block}
            rows={rowsOf(block)}
            onChange={({ target }) => type(blocks.map((each, i) => (i === at ? target.value : each)).join(BLOCK_END))}
          />
        ))}
        {blocks.at(-1) !== '' && (
          <button
            type="button"
            className="link"
            aria-label={`Add another: ${setting.label}`}
            onClick={() => type(text + BLOCK_END)}
          >
            Add another
          </button>
        )}
      </>
    );
  }
  // An input would drop the line breaks of a stored value.
  if (format === 'multiline' || format === 'lines' || format === 'json' || text.includes('\n'))
    return <textarea {...typed} className={isSecret ? 'dots' : undefined} autoComplete="off" rows={rowsOf(text)} />;
  // Keeps a browser from filling in the user's own password.
  return <input {...typed} type={isSecret ? 'password' : 'text'} autoComplete={isSecret ? 'new-password' : 'off'} />;
}
