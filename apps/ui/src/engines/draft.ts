import type { ObjectKind, Values } from './layouts/object-kind.ts';
import { KEEP_SECRETS, displayOf, textOf, valueOf } from './setting.ts';
import type { Setting } from './setting.ts';

/** An object that is being edited. */
export interface Draft {
  /** What the edits are based on; undefined for a new object. */
  readonly stored: Values | undefined;
  /** Typed texts by field name. For a secret, no entry keeps it and '' removes it. */
  readonly edits: ReadonlyMap<string, string>;
}

export interface Change {
  readonly label: string;
  readonly before: string;
  readonly after: string;
}

const storedText = ({ stored }: Draft, setting: Setting): string =>
  setting.isSecret ? '' : textOf(setting, stored?.[setting.name]);

/** What the input of a setting shows. */
export const draftText = (draft: Draft, setting: Setting): string =>
  draft.edits.get(setting.name) ?? storedText(draft, setting);

const changed = (draft: Draft, settings: readonly Setting[]): readonly Setting[] =>
  settings.filter((setting) =>
    setting.isSecret ? draft.edits.has(setting.name) : draftText(draft, setting) !== storedText(draft, setting),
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

/** The changes, and the stored values that the server would otherwise reset. @throws ApiError 400 */
export function writeOf(draft: Draft, settings: readonly Setting[], kind: ObjectKind, canKeepSecrets: boolean): Values {
  const resent = Object.entries(draft.stored ?? {}).filter(
    ([name, value]) =>
      value !== null && (kind.resend === 'all' ? !kind.readOnly?.includes(name) : kind.resend.includes(name)),
  );
  const edited = changed(draft, settings).map((setting): [string, unknown] => [
    setting.name,
    draftValue(draft, setting),
  ]);
  return { ...Object.fromEntries([...resent, ...edited]), ...(canKeepSecrets && { [KEEP_SECRETS]: true }) };
}

/** The same edits on top of what is stored now. If the object is gone, its former values become edits too. */
export function rebased(draft: Draft, settings: readonly Setting[], current: Values | undefined): Draft {
  const kept = current ? changed(draft, settings) : settings.filter((setting) => draftText(draft, setting) !== '');
  return { stored: current, edits: new Map(kept.map((setting) => [setting.name, draftText(draft, setting)])) };
}
