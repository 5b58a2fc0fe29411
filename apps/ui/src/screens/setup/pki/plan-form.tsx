import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../../api/api-error.ts';
import { isGranted } from '../../../api/capabilities.ts';
import type { Made, PlanStep } from '../../../engines/pki-plans.ts';
import type { Setting } from '../../../engines/setting.ts';
import { UNCHANGED } from '../../../parts/action.ts';
import type { ActionFailure } from '../../../parts/action.ts';
import { FormFailure } from '../../../parts/form-failure.tsx';
import { useAction } from '../../../parts/use-action.ts';
import { SettingInput } from '../../engines/settings/setting-input.tsx';
import '../setup.css';

interface PlanFormProps<Name extends string> {
  /** Inputs by name, by group title. */
  readonly groups: Readonly<Record<string, Readonly<Partial<Record<Name, Setting>>>>>;
  readonly texts: Readonly<Record<Name, string>>;
  readonly type: (name: Name, text: string) => void;
  readonly steps: readonly PlanStep[];
  readonly action: string;
  /** Runs before the first step. @throws ApiError */
  readonly validate: () => unknown;
  /** The plan waits for the user after this many steps, and shows this. */
  readonly pause?: { readonly after: number; readonly show: (made: Made) => ReactNode } | undefined;
  readonly done: (warnings: readonly string[]) => void;
}

/** Inputs, the steps that follow from them, and the button that runs those that are not done yet. */
export function PlanForm<Name extends string>(props: PlanFormProps<Name>): ReactElement {
  const { groups, texts, type, steps, action, pause } = props;
  const { count, made, isBusy, failure, run } = usePlan(props);
  const locked = new Set(steps.slice(0, count).flatMap(({ uses }) => uses));
  return (
    <form
      className="form settings-form"
      aria-busy={isBusy}
      onSubmit={(event) => {
        event.preventDefault();
        run();
      }}
    >
      {Object.entries(groups).map(([title, settings]) => (
        <fieldset key={title}>
          <legend>{title}</legend>
          {(Object.entries(settings) as [Name, Setting][]).map(([name, setting]) => (
            <SettingInput
              key={name}
              setting={setting}
              text={texts[name]}
              type={(text) => type(name, text)}
              disabled={locked.has(name)}
            />
          ))}
        </fieldset>
      ))}
      <fieldset>
        <legend>Changes</legend>
        <ol className="setup-plan" aria-live="polite">
          {steps.map(({ title }, at) => (
            <li key={at}>
              {title}
              {at < count && <b>: done</b>}
            </li>
          ))}
        </ol>
      </fieldset>
      {pause && count >= pause.after && pause.show(made)}
      <FormFailure {...failure} />
      <p className="row">
        <button className="button primary" aria-disabled={isBusy}>
          {count > 0 && !isBusy ? 'Continue' : action}
        </button>
      </p>
    </form>
  );
}

interface Plan {
  /** Of completed steps. */
  readonly count: number;
  readonly made: Made;
  readonly isBusy: boolean;
  readonly failure: ActionFailure;
  readonly run: () => void;
}

function usePlan({
  steps,
  validate,
  pause,
  done,
}: Pick<PlanFormProps<string>, 'steps' | 'validate' | 'pause' | 'done'>): Plan {
  const queries = useQueryClient();
  const [progress, setProgress] = useState({ count: 0, made: {} as Made, warnings: [] as readonly string[] });
  const [isChecked, setChecked] = useState(false);
  const { run, isBusy, failure } = useAction();
  const checkFirst = async (): Promise<void> => {
    await validate();
    const paths = steps.flatMap((step) => step.paths);
    if (!(await isGranted(queries, 'update', ...paths)))
      throw new ApiError(400, `This needs the update capability on ${paths.join(', ')}`);
  };
  const runSteps = async (): Promise<typeof progress> => {
    setChecked(false);
    if (progress.count === 0) await checkFirst();
    setChecked(true);
    let reached = progress;
    const end = pause && progress.count < pause.after ? pause.after : steps.length;
    for (const step of steps.slice(progress.count, end)) {
      const made = { ...reached.made };
      const warnings = await step.run(made);
      reached = { count: reached.count + 1, made, warnings: [...reached.warnings, ...warnings] };
      setProgress(reached);
    }
    return reached;
  };
  const after = ({ count, warnings }: typeof progress): void => {
    if (count === steps.length) done(warnings);
  };
  return {
    ...progress,
    isBusy,
    failure: isChecked ? { ...failure, what: `Step ${String(progress.count + 1)} failed.` } : failure,
    run: () => run({ act: runSteps, failed: UNCHANGED, after }),
  };
}
