import { Fragment } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { checkedWrite, confirmBlindWrite } from '../../api/preconditions.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import type { Bound } from '../../editor/use-form-draft.ts';
import { NameButtons } from '../../parts/name-picker.tsx';
import { Question } from '../../parts/question.tsx';
import { FormField } from '../admin/form-field.tsx';
import type { Field } from '../admin/form-field.tsx';
import { linesOf } from '../admin/form-values.ts';
import type { OneTimeSecret } from '../admin/shown-once.tsx';
import { readRotation } from './rotation-api.ts';
import type { RotatedSecret, Rotation } from './rotation-api.ts';
import { NEW_ROTATION, filledIn, settingsOf, valuesOf } from './rotation-values.ts';
import type { RotationValues } from './rotation-values.ts';
import '../admin/admin.css';

const OFFERED_KEYS_MAX = 12;

const MOVED_FROM: Field<RotationValues> = {
  name: 'moved_from',
  label: 'Moved from',
  hint: 'Optional: a former URL whose IDs this endpoint now revokes. Otherwise each is revoked where it was created.',
};

const fieldsOf = (isNew: boolean): readonly Field<RotationValues>[] => [
  { name: 'keys', label: 'Keys', hint: 'One on each line. The other keys of the secret stay.', isMultiline: true },
  { name: 'url', label: 'URL', hint: 'Your endpoint that creates, tests and revokes the values.' },
  { name: 'period', label: 'Period', hint: 'The time between rotations, such as 720h.' },
  {
    name: 'overlap',
    label: 'Overlap',
    hint: `How long a former value stays valid.${isNew ? ' Empty: 24h, or the period if that is shorter.' : ''}`,
  },
  {
    name: 'secret',
    label: 'Signing secret',
    hint: isNew ? 'Empty: generate one.' : 'Empty: keep it. To change the URL or the CA certificates, enter it again.',
    isSecret: true,
  },
  ...(isNew ? [] : [MOVED_FROM]),
  {
    name: 'current_id',
    label: 'Current ID',
    hint: 'Optional: the ID by which the endpoint can revoke the values that the secret has now.',
  },
  {
    name: 'allowed_internal_addresses',
    label: 'Allowed private addresses',
    hint: 'Comma-separated IP addresses or CIDR blocks, for an endpoint that is not public.',
  },
  { name: 'ca_pem', label: 'CA certificates', hint: "In PEM. Empty: use the system's.", isMultiline: true },
];

function labelOf(name: string): string {
  const field = fieldsOf(false).find((each) => each.name === name);
  return field ? `"${field.label}"` : 'whether the rotation is set';
}

/** Offers the keys of the secret that are not chosen yet. */
function KeyChoices({ keys, text }: { readonly keys: readonly string[]; readonly text: Bound<string> }): ReactElement {
  const chosen = linesOf(text.value);
  const others = keys.filter((key) => !chosen.includes(key));
  const choose = (key: string, button: HTMLElement): void => {
    text.set([...chosen, key].join('\n'));
    // The button is about to disappear.
    button.closest('form')?.querySelector<HTMLElement>('[data-field=keys]')?.focus();
  };
  return (
    <div className="name-picker">
      <NameButtons names={others.slice(0, OFFERED_KEYS_MAX)} choose={choose} />
      {others.length > OFFERED_KEYS_MAX && <span>and {others.length - OFFERED_KEYS_MAX} more</span>}
    </div>
  );
}

interface RotationFormProps {
  readonly secret: RotatedSecret;
  /** Undefined if there is none, or if the token may not read it. */
  readonly rotation: Rotation | undefined;
  /** Without it, the save cannot check for somebody else's change. */
  readonly mayRead: boolean;
  readonly show: (secret: OneTimeSecret) => void;
  readonly close: () => void;
}

/** Sets or changes a rotation. */
export function RotationForm({ secret, rotation, mayRead, show, close }: RotationFormProps): ReactElement {
  const { path } = secret;
  const isNew = rotation === undefined;
  const draft = useFormDraft(rotation ? valuesOf(rotation) : NEW_ROTATION, { isNew, canRecreate: true, labelOf });
  const save = async (): Promise<void> => {
    let stored: Rotation | undefined;
    const check = async (): Promise<void> => {
      stored = await readRotation(path);
      draft.check(stored && valuesOf(stored));
    };
    const write = () => {
      const settings = settingsOf(stored ? draft.edits : filledIn(draft.values));
      return ask('POST sys/secrets/rotations/{path}', { path, ...settings });
    };
    if (!mayRead) await confirmBlindWrite(`the rotation of ${path}`, Object.keys(draft.edits).map(labelOf));
    const response = await (mayRead ? checkedWrite(check, write) : write());
    if (response?.data) show({ label: 'signing secret', of: path, value: response.data.secret });
  };
  const verb = rotation && rotation.status !== 'unset' ? 'Edit' : 'Set';
  return (
    <Question
      title={`${verb} the rotation of ${path}`}
      action="Save"
      act={save}
      done={`Saved the rotation of ${path}.`}
      close={close}
    >
      {!mayRead && (
        <p className="warn">You may not read this rotation. If it exists, empty fields keep its settings.</p>
      )}
      <div className="form admin-fields">
        {fieldsOf(isNew).map((field) => (
          <Fragment key={field.name}>
            <FormField field={field} value={draft.values[field.name]} change={draft.bind(field.name).set} />
            {field.name === 'keys' && <KeyChoices keys={secret.keys ?? []} text={draft.bind('keys')} />}
          </Fragment>
        ))}
      </div>
    </Question>
  );
}
