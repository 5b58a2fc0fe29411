import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { Incomplete } from '../../parts/incomplete.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { effectsOf, summaryOf, unknownsOf } from '../../policies/impact-text.ts';
import type { Effect } from '../../policies/impact-text.ts';
import { useTrial, trialPath } from '../../policies/policy-api.ts';
import type { Trial } from '../../policies/policy-api.ts';
import { droppedConditions, rulesOf } from '../../policies/rules.ts';
import { count } from '../../words/time.ts';

interface ImpactProps {
  readonly name: string;
  readonly text: string;
  /** The text that it would replace. */
  readonly saved: string;
  readonly isChanged: boolean;
  /** An effect of the change that its text does not show. */
  readonly caveat?: string | undefined;
}

const CHANGES_MAX = 8;

/** Shows before a text is saved who gains and who loses by it. */
export function Impact({ name, text, saved, isChanged, caveat }: ImpactProps): ReactElement {
  const { data, error } = useTrial(name, text, isChanged);
  const path = trialPath(useSettled(name));
  const isDenied = useMayTry(path, 'update') === false && name !== '';
  return (
    <aside className="impact" aria-live="polite" aria-label="Impact of this change">
      {!isChanged ? (
        <p className="hint">Edit the policy to see who would gain or lose access. Nothing is written until you save.</p>
      ) : isDenied ? (
        <Incomplete
          noun="preview"
          gaps={[`Seeing who gains or loses access needs the update capability on ${path}.`]}
        />
      ) : error ? (
        <p className="refused">{sentenceOf(error)}</p>
      ) : data ? (
        <Outcome trial={caveat && data.unknown ? { ...data, unknown: [...data.unknown, caveat] } : data} />
      ) : (
        <p className="hint">{name === '' ? 'Name the policy to see its effect.' : 'Checking who is affected…'}</p>
      )}
      {isChanged && !data && (isDenied || error) && <Dropped saved={saved} text={text} />}
    </aside>
  );
}

/** Without the server's preview, the two texts still show which conditions go. */
function Dropped({ saved, text }: Pick<ImpactProps, 'saved' | 'text'>): ReactElement | null {
  const [before, after] = [rulesOf(saved), rulesOf(text)];
  const dropped = before && after ? droppedConditions(before, after) : [];
  if (dropped.length === 0) return null;
  return (
    <section>
      <h2>Conditions removed or changed</h2>
      <p className="warn">This can widen access.</p>
      <ul>
        {dropped.map((one) => (
          <li key={one}>{one}</li>
        ))}
      </ul>
    </section>
  );
}

const HEADINGS = [
  ['gain', 'Who gains access'],
  ['unknown', 'Who may gain or lose access'],
  ['loss', 'Who loses access'],
] as const;

function Outcome({ trial }: { readonly trial: Trial }): ReactElement {
  const { warnings, holders, idle = [], changes } = trial;
  const summary = summaryOf(trial);
  const unknowns = unknownsOf(trial);
  const all = [
    ...holders.map((holder) => ({
      ...holder,
      name: holder.client_name ?? holder.name,
      note: ` (${count(holder.tokens, 'token')})`,
    })),
    ...idle.map((login) => ({ ...login, note: ' (next login)' })),
    // Also beside holders, if it shows more: their other policies can hide a change that the next login gets.
    ...(holders.some((holder) => JSON.stringify(holder.changes) === JSON.stringify(changes))
      ? []
      : [{ name: 'A token with only this policy', note: '', changes }]),
  ];
  return (
    <>
      {warnings.map(({ line, text }) => (
        <p key={`${String(line)}${text}`} className="warn">
          Line {line}: {text}
        </p>
      ))}
      {unknowns.length > 0 ? <Incomplete noun="preview" gaps={unknowns} /> : summary && <p>{summary}</p>}
      {HEADINGS.map(([kind, heading]) => {
        const found = all
          .map((holder) => ({ ...holder, effects: effectsOf(holder.changes).filter((one) => one.kind === kind) }))
          .filter(({ effects }) => effects.length > 0);
        return (
          found.length > 0 && (
            <section key={kind}>
              <h2>
                {heading} <small>{found.length}</small>
              </h2>
              {found.map(({ name, note, effects }, index) => (
                <div key={index} className={kind === 'loss' ? 'lose' : ''}>
                  <p>
                    <b>{name}</b>
                    {note}
                  </p>
                  <Effects effects={effects.slice(0, CHANGES_MAX)} />
                  {effects.length > CHANGES_MAX && (
                    <details>
                      <summary>and {effects.length - CHANGES_MAX} more</summary>
                      <Effects effects={effects.slice(CHANGES_MAX)} />
                    </details>
                  )}
                </div>
              ))}
            </section>
          )
        );
      })}
    </>
  );
}

const Effects = ({ effects }: { readonly effects: readonly Effect[] }): ReactElement => (
  <ul>
    {effects.map(({ verb, path, condition }, index) => (
      <li key={index}>
        {verb} <code>{path}</code> <b>{condition}</b>
      </li>
    ))}
  </ul>
);
