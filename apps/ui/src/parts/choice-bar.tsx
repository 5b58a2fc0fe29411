import { useRef } from 'react';
import type { ReactElement } from 'react';
import * as ToggleGroup from '@radix-ui/react-toggle-group';
import { leaveDrafts } from '../editor/drafts.ts';

interface ChoiceBarProps<T extends string> {
  /** What is chosen by it. */
  readonly label: string;
  readonly choices: readonly T[];
  readonly chosen: T;
  readonly choose: (choice: T) => void;
  /** How many there are of each; undefined if that is unknown. */
  readonly countOf?: (choice: T) => number | undefined;
  /** Another choice drops nothing that the user has typed, so it needs no question. */
  readonly keepsDrafts?: boolean;
}

/** One of a few, side by side; arrows go from one to the next. */
export function ChoiceBar<T extends string>({
  label,
  choices,
  chosen,
  choose,
  countOf,
  keepsDrafts = false,
}: ChoiceBarProps<T>): ReactElement {
  const bar = useRef<HTMLDivElement>(null);
  const change = (value: string): void => {
    const choice = choices.find((each) => each === value);
    if (choice === undefined) return;
    if (keepsDrafts) choose(choice);
    else leaveDrafts(() => choose(choice), bar.current?.closest('section, dialog') ?? undefined);
  };
  return (
    <ToggleGroup.Root type="single" className="tabs" aria-label={label} value={chosen} ref={bar} onValueChange={change}>
      {choices.map((choice) => (
        <ToggleGroup.Item key={choice} value={choice}>
          {choice}
          {countOf && <span>{countOf(choice)?.toLocaleString('en-GB')}</span>}
        </ToggleGroup.Item>
      ))}
    </ToggleGroup.Root>
  );
}
