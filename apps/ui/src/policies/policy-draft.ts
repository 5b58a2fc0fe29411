import { ApiError, detailOf } from '../api/api-error.ts';
import { mergeText } from '../editor/merge-text.ts';
import type { Policy } from './policy-api.ts';

export interface PolicyDraft {
  /** The stored state that the user has last been shown. */
  readonly base: Policy;
  readonly text: string;
  /** The stored text when editing began. Undefined until a save meets somebody else's change. */
  readonly original?: string;
}

/** One policy on the server. Both functions throw `ApiError`. */
export interface PolicyStore {
  readonly read: () => Promise<Policy>;
  /** Writes the text, if `replaced` is still the policy's state. */
  readonly write: (text: string, replaced: Policy) => Promise<void>;
}

/** The state of a policy that does not exist. */
export const missingPolicy = (name: string): Policy => ({ name, policy: '', version: -1 });

export const exists = ({ version }: Policy): boolean => version !== -1;

/** The same edits on top of `latest`. After a deletion the text stays whole: some of its lines are no policy. */
export function rebasePolicy({ base, text, original = base.policy }: PolicyDraft, latest: Policy): PolicyDraft {
  return { base: latest, text: exists(latest) ? mergeText(base.policy, text, latest.policy) : text, original };
}

/** The text decides: a policy that is deleted and created again repeats its versions. */
const isSameState = (a: Policy, b: Policy): boolean => exists(a) === exists(b) && a.policy === b.policy;

/** @returns undefined after a write; otherwise a change that the user has to see first @throws ApiError */
export async function savePolicyDraft({ base, text }: PolicyDraft, store: PolicyStore): Promise<Policy | undefined> {
  // A new policy needs no read, which its author may not be allowed.
  const latest = exists(base) ? await store.read() : base;
  if (!isSameState(base, latest)) return latest;
  try {
    await store.write(text, latest);
    return undefined;
  } catch (error) {
    if (!detailOf(error, 'cas-mismatch')) throw error;
    const newer = await store.read();
    if (!isSameState(base, newer)) return newer;
    throw new ApiError(409, 'Somebody else changed this policy in the meantime. Save again');
  }
}
