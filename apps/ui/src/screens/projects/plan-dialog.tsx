import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ProjectError, applyPlan, isCurrent } from '@coffer/projects';
import type { CommandPlan, SendRequest, Step } from '@coffer/projects';
import { Question } from '../../parts/question.tsx';
import { inFormWords } from '../../words/form-words.ts';
import { callProjects } from '../../projects/queries.ts';
import { RowAction } from '../admin/actions.tsx';

interface PlanDialogProps {
  readonly title: string;
  readonly action: string;
  readonly plan: CommandPlan;
  /** Returns to the form. */
  readonly back?: () => void;
  readonly applied: () => unknown;
  readonly close: () => void;
  readonly children?: ReactNode;
}

const textOf = ({ request: { method, path, body } }: Step): string =>
  `${method} ${path}\n${typeof body?.policy === 'string' ? body.policy : body ? JSON.stringify(body, null, 2) : ''}`;

/** Previews a plan's writes and applies them. After a failed or held write, it continues with that write. */
export function PlanDialog({ plan, back, applied, children, ...question }: PlanDialogProps): ReactElement {
  const client = useQueryClient();
  const [rest, setRest] = useState(plan);
  const { steps, conflicts, warnings } = plan;
  const done = rest.written.length;
  const apply = async (send: SendRequest): Promise<void> => {
    if (done === 0 && !(await isCurrent(send, plan)))
      throw new ProjectError('changed', 'The project has changed since this preview. Close it, and start again.');
    await applyPlan(send, rest, (_, next) => setRest(next));
  };
  const act = async (): Promise<void> => {
    await callProjects(client, apply);
    await applied();
  };
  const takesAway = steps.some(({ action }) => action === 'delete');
  return (
    <Question {...question} act={act} takesAway={takesAway} isReady={conflicts.length === 0} failed="Not completed.">
      <div className="project-plan">
        {children}
        {[...conflicts, ...warnings].map((text, at) => (
          <p key={text} className={at < conflicts.length ? 'refused' : 'warn'}>
            {inFormWords(text)}
          </p>
        ))}
        {steps.map((step) => (
          <details key={`${step.action} ${step.object}`}>
            <summary>{`${step.action} ${step.object}`}</summary>
            <pre className="snippet">{textOf(step)}</pre>
          </details>
        ))}
        <p role="status">
          {steps.length === 0 ? 'Nothing to change.' : `${done} of ${done + rest.steps.length} changes made.`}
        </p>
        {back && <RowAction verb="Back" of="to the form" run={back} />}
      </div>
    </Question>
  );
}
