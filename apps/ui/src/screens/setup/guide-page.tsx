import { useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { layoutOf } from '../../engines/layouts/index.ts';
import { ObjectEditor } from '../engines/settings/object-editor.tsx';
import { Warnings } from '../engines/settings/warnings.tsx';
import { EnableStep } from './enable-step.tsx';
import type { Guide, Progress } from './guides.ts';
import { CreateHierarchy } from './pki/create-hierarchy.tsx';
import { TestStep } from './test-step.tsx';

/** Leads through a guide. Each step is saved when it is completed. */
export function GuidePage({ guide }: { readonly guide: Guide }): ReactElement {
  const [{ at, warnings, ...progress }, setState] = useState<Progress & { at: number; warnings: readonly string[] }>({
    at: 0,
    warnings: [],
    mount: '',
    names: {},
  });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (at > 0) heading.current?.focus();
  }, [at]);
  const next = (made: Partial<Progress>, found: readonly string[] = []): void =>
    setState({ ...progress, ...made, at: at + 1, warnings: found });
  const isPki = guide.type === 'pki';
  const titles = [isPki ? 'Certificate authorities' : 'Enable', ...guide.steps.map(({ title }) => title), 'Test'];
  const step = guide.steps[at - 1];
  const kind = layoutOf(progress.mount, guide.type).find(({ path }) => path === step?.kind);
  return (
    <>
      <ol className="setup-steps" aria-label="Steps">
        {titles.map((title, index) => (
          <li key={title} aria-current={index === at ? 'step' : undefined}>
            {title}
          </li>
        ))}
      </ol>
      <section className="setup-step">
        <h2 ref={heading} tabIndex={-1}>
          {titles[at]}
        </h2>
        <Warnings warnings={warnings} />
        {at === 0 && isPki && <CreateHierarchy done={(mount, found) => next({ mount }, found)} />}
        {at === 0 && !isPki && <EnableStep guide={guide} done={(mount) => next({ mount })} />}
        {step && kind && (
          <>
            <p className="read">{step.intro(progress)}</p>
            <ObjectEditor
              key={kind.path}
              mount={progress.mount}
              kind={step.required ? { ...kind, required: step.required } : kind}
              suggested={step.suggested?.(progress)}
              saved={(name, found) => next({ names: { ...progress.names, [kind.path]: name } }, found)}
            >
              <button type="button" className="button" onClick={() => next({})}>
                Skip this step
              </button>
            </ObjectEditor>
          </>
        )}
        {at === titles.length - 1 && (
          <>
            <TestStep type={guide.type} progress={progress} />
            <p className="row settings-note">
              <Link className="button primary" to="/engine/$" params={{ _splat: progress.mount }}>
                Finish
              </Link>
            </p>
          </>
        )}
      </section>
    </>
  );
}
