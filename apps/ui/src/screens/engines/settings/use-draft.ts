import { useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { isGranted } from '../../../api/capabilities.ts';
import { checkedWrite, confirmBlindWrite } from '../../../api/preconditions.ts';
import { useFormDraft } from '../../../editor/use-form-draft.ts';
import type { FormField } from '../../../engines/api-document.ts';
import { changesOf, textsOf, writeOf } from '../../../engines/draft.ts';
import type { Change, Draft, Texts } from '../../../engines/draft.ts';
import { isList } from '../../../engines/layouts/object-kind.ts';
import type { ObjectKind, Values } from '../../../engines/layouts/object-kind.ts';
import { KEEP_SECRETS, groupsOf } from '../../../engines/setting.ts';
import type { SettingGroup } from '../../../engines/setting.ts';
import { readStored, send } from '../../../engines/stored-object.ts';
import type { Reply } from '../../../engines/stored-object.ts';
import { locateError } from '../../../parts/field-error.ts';

interface Editing {
  readonly groups: readonly SettingGroup[];
  readonly draft: Draft;
  /** @param text undefined empties the input; a stored secret then stays */
  readonly edit: (name: string, text: string | undefined) => void;
  readonly changes: readonly Change[];
  /** The body of the write. @throws ApiError 400 */
  readonly body: () => Values;
  /** @returns the server's warnings @throws ApiError; after a 409 the draft is based on what is stored now */
  readonly save: (path: string) => Promise<readonly string[]>;
  /** Whether an error of `save` is about one of the inputs. */
  readonly isFieldError: (error: unknown) => boolean;
}

/**
 * The editing model for the form of an engine's object.
 *
 * @param initial undefined for a new object
 * @param suggested the texts that a new object starts with
 */
export function useDraft(
  kind: ObjectKind,
  fields: readonly FormField[],
  initial?: Values,
  suggested: Texts = {},
): Editing {
  const queries = useQueryClient();
  const [stored, setStored] = useState(initial);
  const groups = groupsOf(fields, kind);
  const settings = groups.flatMap((group) => group.settings);
  // A new object in a list needs another name, and must not replace the one that has it.
  const isNew = isList(kind) && !stored;
  const labelOf = (name: string): string => `"${settings.find((setting) => setting.name === name)?.label ?? name}"`;
  const form = useFormDraft(initial ? textsOf(initial, settings, kind) : suggested, {
    isNew,
    canRecreate: true,
    labelOf,
  });
  const texts = Object.entries(form.values).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const draft = { stored, texts: new Map(texts) };
  const canKeepSecrets = fields.some(({ name }) => name === KEEP_SECRETS);
  const body = (): Values => writeOf(draft, settings, kind, canKeepSecrets);
  const check = async (path: string): Promise<void> => {
    const { values: current } = await readStored(path, kind);
    if (!stored && !current) return;
    if (!isNew) setStored(current);
    form.check(current && textsOf(current, settings, kind));
  };
  const write = async (path: string): Promise<Reply> => {
    const post = (): Promise<Reply> => send('POST', path, body());
    if (stored || (await isGranted(queries, 'read', path))) return checkedWrite(() => check(path), post);
    const names = Object.keys(body()).filter((name) => name !== KEEP_SECRETS);
    await confirmBlindWrite(path, names.map(labelOf));
    return post();
  };
  const save = async (path: string): Promise<readonly string[]> => (await write(path)).warnings ?? [];
  const inputs = settings.map(({ name, label }) => ({ name, label, value: draft.texts.get(name) ?? '' }));
  return {
    groups,
    draft,
    edit: (name, text) => form.bind(name).set(text),
    changes: changesOf(draft, settings),
    body,
    save,
    isFieldError: (error) => locateError(error, inputs) !== undefined,
  };
}
