import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { isWithin, namespace, trimNamespace } from '../api/namespace.ts';
import { useAllMounts } from '../engines/use-api-document.ts';
import { Copyable } from '../parts/copyable.tsx';
import { moment } from '../words/time.ts';
import { runbookUrl, screenOf } from './links.ts';
import type { Condition } from './use-conditions.ts';
import './conditions.css';

const SHOWN_FIRST = 5;

/** An item of a list of the class `results`. @param state a severity, or the result of a check */
export const Result = ({ state, children }: { readonly state: string; readonly children: ReactNode }): ReactElement => (
  <li>
    <span data-state={state}>{state}</span>
    <div>{children}</div>
  </li>
);

function scopeOf({ scope, node, namespace: path }: Condition): string {
  if (node) return `node ${node}`;
  return scope === 'namespace' ? `namespace ${trimNamespace(path) || 'root'}` : scope;
}

/** What is wrong and where, with the command that ends it. */
export function Finding({ of, children }: { readonly of: Condition; readonly children: ReactNode }): ReactElement {
  const { code, message, path, since, command, runbook } = of;
  const { data: mounts = [] } = useAllMounts();
  const where = trimNamespace(of.namespace);
  const known = where === namespace() ? mounts.map((mount) => mount.path) : [];
  const screen = isWithin(where, namespace()) && screenOf(of, known);
  return (
    <div className="finding">
      <p>{message}</p>
      <p className="row">
        <small>
          {[of.severity !== 'advice' && code, scopeOf(of), path, since && `since ${moment(since)}`]
            .filter(Boolean)
            .join(' · ')}
        </small>
        {screen && <a href={screen.href}>{screen.label}</a>}
        <a href={runbookUrl(runbook)} target="_blank" rel="noreferrer" aria-label={`Runbook for ${code}`}>
          Runbook
        </a>
      </p>
      {children}
      {command && <Copyable label={`the command for ${code}`} text={command} />}
    </div>
  );
}

export const Advice = ({ of }: { readonly of: Condition }): ReactElement => (
  <dl>
    <dt>Effect</dt>
    <dd>{of.effect}</dd>
    <dt>Remedy</dt>
    <dd>{of.remedy}</dd>
  </dl>
);

/** @returns the first findings, and the button that shows the others */
export function useFirst(all: readonly Condition[]): readonly [readonly Condition[], ReactNode] {
  const [isWhole, setWhole] = useState(false);
  const button = all.length > SHOWN_FIRST && (
    <p className="foot">
      <button type="button" className="link" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
        {isWhole ? 'Show fewer' : `Show all ${String(all.length)}`}
      </button>
    </p>
  );
  return [isWhole ? all : all.slice(0, SHOWN_FIRST), button];
}

export function ConditionList({ conditions }: { readonly conditions: readonly Condition[] }): ReactElement {
  const [shown, more] = useFirst(conditions);
  return (
    <section aria-label="Conditions">
      <ul className="results">
        {shown.map((one, at) => (
          <Result
            key={[one.code, one.node, one.namespace, one.path, at].join()}
            state={one.status === 'unknown' ? one.status : one.severity}
          >
            <Finding of={one}>
              <Advice of={one} />
            </Finding>
          </Result>
        ))}
      </ul>
      {more}
    </section>
  );
}
