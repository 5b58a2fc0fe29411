import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { useTrial } from '../../policies/policy-api.ts';
import type { Change, Trial } from '../../policies/policy-api.ts';
import { count, listed } from '../../words/time.ts';

interface ImpactProps {
  readonly name: string;
  readonly text: string;
  readonly isChanged: boolean;
}

const CHANGES_MAX = 8;

/** Shows before a text is saved who gains and who loses by it. */
export function Impact({ name, text, isChanged }: ImpactProps): ReactElement {
  const { data, error } = useTrial(name, text, isChanged);
  return (
    <aside className="impact" aria-live="polite" aria-label="Impact of this change">
      {!isChanged ? (
        <p className="hint">Edit the policy to see who would gain or lose access. Nothing is written until you save.</p>
      ) : error ? (
        <p className="refused">{sentenceOf(error)}</p>
      ) : (
        data && <Outcome trial={data} />
      )}
    </aside>
  );
}

function Outcome({ trial: { warnings, holders, tokens, changes, complete } }: { readonly trial: Trial }): ReactElement {
  const gains = holders.filter((holder) => holder.changes.some(({ gained }) => gained.length > 0));
  const loses = holders.filter((holder) => holder.changes.some(({ lost }) => lost.length > 0));
  return (
    <>
      {warnings.map(({ line, text }) => (
        <p key={`${String(line)}${text}`} className="warn">
          Line {line}: {text}
        </p>
      ))}
      {(['gained', 'lost'] as const).map((kind) => {
        const found = kind === 'gained' ? gains : loses;
        return (
          found.length > 0 && (
            <section key={kind}>
              <h2>
                Who {kind === 'gained' ? 'gains' : 'loses'} access <small>{found.length}</small>
              </h2>
              {found.map((holder) => (
                <div key={holder.name} className={kind === 'lost' ? 'lose' : ''}>
                  <p>
                    <b>{holder.name}</b> ({count(holder.tokens, 'token')})
                  </p>
                  <Places changes={holder.changes} kind={kind} />
                </div>
              ))}
            </section>
          )
        );
      })}
      {gains.length + loses.length === 0 && (
        <>
          <p>
            {tokens === 0
              ? 'No token currently has this policy.'
              : `Nothing changes for the ${count(tokens, 'token')} with this policy.`}
          </p>
          {changes.length > 0 && <p>Assigned at login to:</p>}
          <Places changes={changes} kind="gained" />
          <Places changes={changes} kind="lost" />
        </>
      )}
      {!complete && <p className="hint">There are more tokens than were checked.</p>}
    </>
  );
}

function Places({
  changes,
  kind,
}: {
  readonly changes: readonly Change[];
  readonly kind: 'gained' | 'lost';
}): ReactElement | null {
  const found = changes.filter((change) => change[kind].length > 0);
  if (found.length === 0) return null;
  return (
    <ul>
      {found.slice(0, CHANGES_MAX).map((change) => (
        <li key={change.path}>
          {kind === 'gained' ? 'may' : 'may no longer'} {listed(change[kind])} <code>{change.path}</code>
        </li>
      ))}
      {found.length > CHANGES_MAX && <li>and {found.length - CHANGES_MAX} more</li>}
    </ul>
  );
}
