import type { ReactElement } from 'react';
import { structuredPatch } from 'diff';
import { overwrites } from '../../editor/merge-text.ts';
import { exists } from '../../policies/policy-draft.ts';
import type { PolicyDraft } from '../../policies/policy-draft.ts';

/** Shows the change that stopped a save, and whether the text in the editor keeps it. */
export function IncomingChange({ draft }: { readonly draft: PolicyDraft }): ReactElement | null {
  const { base, text, original } = draft;
  if (original === undefined) return null;
  if (!exists(base))
    return (
      <p className="warn" role="alert">
        <b>Not saved: someone else deleted this policy in the meantime.</b> Saving creates it again.
      </p>
    );
  const { hunks } = structuredPatch('', '', `${original.trimEnd()}\n`, `${base.policy.trimEnd()}\n`);
  return (
    <section className="incoming-change" aria-label="Their change">
      <p role="alert">
        <b>Not saved: someone else changed this policy in the meantime.</b>{' '}
        {overwrites(original, base.policy, text)
          ? 'You changed the same rules: saving overwrites their change there.'
          : 'The editor now has both changes. Review it and save again.'}
      </p>
      {hunks.map(({ oldStart, lines }) => (
        <pre key={oldStart}>
          {lines.map((line, at) => {
            const Tag = line.startsWith('+') ? 'ins' : line.startsWith('-') ? 'del' : 'span';
            return <Tag key={at}>{`${line}\n`}</Tag>;
          })}
        </pre>
      ))}
    </section>
  );
}
