import type { Dispatch, SetStateAction } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { ApiError, detailOf } from '../../api/api-error.ts';
import { outdated } from '../../api/writes.ts';
import { fieldError } from '../../parts/field-error.ts';
import { say } from '../../parts/said.tsx';
import { useAction } from '../../parts/use-action.ts';
import type { ActionState } from '../../parts/use-action.ts';
import { policyPath, readPolicy, savePolicy } from '../../policies/policy-api.ts';
import type { Policy } from '../../policies/policy-api.ts';
import { missingPolicy, rebasePolicy, savePolicyDraft } from '../../policies/policy-draft.ts';
import type { PolicyDraft, PolicyStore } from '../../policies/policy-draft.ts';

export const NAME_LABEL = 'Name of the new policy';

export type SetDraft = Dispatch<SetStateAction<PolicyDraft | undefined>>;

const storeOf = (name: string): PolicyStore => ({
  read: () =>
    readPolicy(name, { isReusable: true }).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 404) return missingPolicy(name);
      throw error;
    }),
  write: (text, replaced) => savePolicy(name, text, replaced),
});

/** A taken name is no conflict: the user meant another policy, so nothing is merged. */
async function create(name: string, text: string): Promise<void> {
  try {
    await savePolicy(name, text, missingPolicy(name));
  } catch (error) {
    throw detailOf(error, 'cas-mismatch') ? fieldError(NAME_LABEL, `a policy named "${name}" already exists`) : error;
  }
}

/** Saves the draft of the policy `name`. @param release ends the draft's guard */
export function usePolicySave(
  name: string,
  draft: PolicyDraft,
  setDraft: SetDraft,
  release: () => void,
): Omit<ActionState, 'run'> & { readonly save: () => void } {
  const navigate = useNavigate();
  const { run, ...state } = useAction();
  const act = async (): Promise<Policy | undefined> => {
    if (draft.base.name !== '') return savePolicyDraft(draft, storeOf(name));
    await create(name, draft.text);
    release();
    await navigate({ to: '/policies/$', params: { _splat: name } });
    return undefined;
  };
  // The user may have typed on during the save.
  const after = (theirs: Policy | undefined): void => {
    if (theirs) {
      setDraft((latest) => latest && rebasePolicy(latest, theirs));
      // After "Discard changes", the editor must show the other user's version.
      return outdated.set({ path: policyPath(name) });
    }
    const base = { name, policy: draft.text, version: Math.max(draft.base.version, 0) + 1 };
    setDraft((latest) => (latest && latest.text !== draft.text ? { base, text: latest.text } : undefined));
    say(`Saved the policy ${name}.`);
  };
  return { ...state, save: () => run({ act, failed: 'Not saved.', after }) };
}
