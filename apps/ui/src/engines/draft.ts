/* Converts between an engine's stored object and the texts of its form. `editor/draft.ts` edits and merges those. */
import type { ObjectKind, Values } from './layouts/object-kind.ts';
import { KEEP_SECRETS, displayOf, textOf, valueOf } from './setting.ts';
import type { Setting } from './setting.ts';

/** Texts by field name. */
export type Texts = Readonly<Record<string, string | undefined>>;

/** An object that is being edited. */
export interface Draft {
  /** What the edits are based on; undefined for a new object. */
  readonly stored: Values | undefined;
  /** What the inputs hold, by field name. For a secret, no entry keeps it and '' removes it. */
  readonly texts: ReadonlyMap<string, string>;
}

export interface Change {
  readonly label: string;
  readonly before: string;
  readonly after: string;
}

const storedText = ({ stored }: Pick<Draft, 'stored'>, setting: Setting): string =>
  setting.isSecret ? '' : textOf(setting, stored?.[setting.name]);

/** What the input of a setting shows. */
export const draftText = (draft: Draft, setting: Setting): string => draft.texts.get(setting.name) ?? '';

const changed = (draft: Draft, settings: readonly Setting[]): readonly Setting[] =>
  settings.filter((setting) =>
    setting.isSecret ? draft.texts.has(setting.name) : draftText(draft, setting) !== storedText(draft, setting),
  );

const draftValue = (draft: Draft, setting: Setting): unknown =>
  valueOf(setting, draftText(draft, setting), storedText(draft, setting));

/** The preview of a save. It contains no secret. */
export const changesOf = (draft: Draft, settings: readonly Setting[]): readonly Change[] =>
  changed(draft, settings).map((setting) => {
    const text = draftText(draft, setting);
    return setting.isSecret
      ? { label: setting.label, before: '(hidden)', after: text === '' ? '(removed)' : '(new value)' }
      : {
          label: setting.label,
          before: displayOf(setting, storedText(draft, setting)),
          after: displayOf(setting, setting.format === 'lines' ? textOf(setting, draftValue(draft, setting)) : text),
        };
  });

/** The stored values that the server would reset if a write omitted them. */
const resentOf = (stored: Values | undefined, kind: ObjectKind): readonly (readonly [string, unknown])[] =>
  Object.entries(stored ?? {}).filter(
    ([name, value]) =>
      value !== null && (kind.resend === 'all' ? !kind.readOnly?.includes(name) : kind.resend.includes(name)),
  );

/** The changes, and the stored values that the server would otherwise reset. @throws ApiError 400 */
export function writeOf(draft: Draft, settings: readonly Setting[], kind: ObjectKind, canKeepSecrets: boolean): Values {
  const edited = changed(draft, settings).map((setting): [string, unknown] => [
    setting.name,
    draftValue(draft, setting),
  ]);
  const values = Object.fromEntries([...resentOf(draft.stored, kind), ...edited]);
  return { ...values, ...(canKeepSecrets && { [KEEP_SECRETS]: true }) };
}

/**
 * A stored object as the editing model compares it: the texts of its inputs, without the empty ones. A field that has
 * no input, such as a deprecated one, is there as JSON if a write repeats it, so that a change to it is noticed too.
 */
export function textsOf(stored: Values, settings: readonly Setting[], kind: ObjectKind): Texts {
  const texts = new Map(resentOf(stored, kind).map(([name, value]) => [name, JSON.stringify(value)]));
  for (const setting of settings) texts.set(setting.name, storedText({ stored }, setting));
  return Object.fromEntries([...texts].filter(([, text]) => text !== ''));
}
