import { useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../../api/api-error.ts';
import { isGranted } from '../../../api/capabilities.ts';
import { assertUnchanged } from '../../../api/conflict.ts';
import { checkedWrite } from '../../../api/preconditions.ts';
import type { FormField } from '../../../engines/api-document.ts';
import { changesOf, rebased, writeOf } from '../../../engines/draft.ts';
import type { Change, Draft } from '../../../engines/draft.ts';
import { isList } from '../../../engines/layouts/object-kind.ts';
import type { ObjectKind, Values } from '../../../engines/layouts/object-kind.ts';
import { KEEP_SECRETS, groupsOf } from '../../../engines/setting.ts';
import type { SettingGroup } from '../../../engines/setting.ts';
import { readStored, send } from '../../../engines/stored-object.ts';

interface Editing {
  readonly groups: readonly SettingGroup[];
  readonly draft: Draft;
  readonly setDraft: (draft: Draft) => void;
  readonly changes: readonly Change[];
  /** The body of the write. @throws ApiError 400 */
  readonly body: () => Values;
  /** @returns the server's warnings @throws ApiError; after a 409 the draft is based on what is stored now */
  readonly save: (path: string) => Promise<readonly string[]>;
}

/** The state of an object's form. */
export function useDraft(kind: ObjectKind, fields: readonly FormField[], first: Draft): Editing {
  const queries = useQueryClient();
  const [draft, setDraft] = useState(first);
  const groups = groupsOf(fields, kind);
  const settings = groups.flatMap((group) => group.settings);
  const body = (): Values =>
    writeOf(
      draft,
      settings,
      kind,
      fields.some(({ name }) => name === KEEP_SECRETS),
    );
  const assertCurrent = async (path: string): Promise<void> => {
    const { values: current } = await readStored(path, kind);
    // Also fields without an input, such as deprecated ones, if the write repeats them.
    const written = [...new Set([...settings.map(({ name }) => name), ...Object.keys(body())])];
    try {
      assertUnchanged(draft.stored, current, written);
    } catch (error) {
      // A new object needs another name, and must not replace the one that has it.
      if (!(error instanceof ApiError) || (isList(kind) && !draft.stored)) throw error;
      setDraft(rebased(draft, settings, current));
      throw new ApiError(409, `${error.message}. The preview now starts from what is stored: check it, and save again`);
    }
  };
  const save = async (path: string): Promise<readonly string[]> => {
    const check = async (): Promise<void> => {
      if (draft.stored || (await isGranted(queries, 'read', path))) await assertCurrent(path);
    };
    return (await checkedWrite(check, () => send('POST', path, body()))).warnings ?? [];
  };
  return { groups, draft, setDraft, changes: changesOf(draft, settings), body, save };
}
