import { ApiError } from '../api/api-error.ts';
import type { Policy } from './policy-api.ts';
import { missingPolicy, rebasePolicy, savePolicyDraft } from './policy-draft.ts';
import type { PolicyStore } from './policy-draft.ts';

const policy = (text: string, version: number): Policy => ({ name: 'app', policy: text, version });
const draft = { base: policy('a\nb', 1), text: 'a\nb\nmine' };

/** Each read returns the next state. A write meets the last one. */
function storeOf(...states: readonly Policy[]): PolicyStore & { readonly written: string[] } {
  const written: string[] = [];
  let reads = 0;
  return {
    written,
    read: () => Promise.resolve(states[Math.min(reads++, states.length - 1)] ?? missingPolicy('app')),
    write: (text, { version }) =>
      version === states.at(-1)?.version
        ? Promise.resolve(void written.push(text))
        : Promise.reject(new ApiError(400, '', [{ type: 'cas-mismatch' }])),
  };
}

it.each([
  ['before the save', [policy('theirs\nb', 2)]],
  ['between its read and its write', [draft.base, policy('theirs\nb', 2)]],
  ['that repeats the version', [policy('theirs\nb', 1)]],
])('stops at a change %s, and then saves both', async (_, states) => {
  const store = storeOf(...states);
  const theirs = await savePolicyDraft(draft, store);
  expect(store.written).toEqual([]);
  expect(await savePolicyDraft(rebasePolicy(draft, theirs ?? draft.base), store)).toBeUndefined();
  expect(store.written).toEqual(['theirs\nb\nmine']);
});

it('keeps the whole text of a policy that was deleted', async () => {
  const theirs = await savePolicyDraft(draft, storeOf(missingPolicy('app')));
  expect(rebasePolicy(draft, theirs ?? draft.base)).toMatchObject({ base: { version: -1 }, text: draft.text });
});
