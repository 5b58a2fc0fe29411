import type { ReactElement } from 'react';
import * as ToggleGroup from '@radix-ui/react-toggle-group';

interface ChoiceBarProps<T extends string> {
  /** What is chosen by it. */
  readonly label: string;
  readonly choices: readonly T[];
  readonly chosen: T;
  readonly choose: (choice: T) => void;
  /** How many there are of each; undefined if that is unknown. */
  readonly countOf?: (choice: T) => number | undefined;
}

/** One of a few, side by side; arrows go from one to the next. */
export function ChoiceBar<T extends string>({
  label,
  choices,
  chosen,
  choose,
  countOf,
}: ChoiceBarProps<T>): ReactElement {
  return (
    <ToggleGroup.Root
      type="single"
      className="tabs"
      aria-label={label}
      value={chosen}
      onValueChange={(value) => {
        const choice = choices.find((each) => each === value);
        if (choice !== undefined) choose(choice);
      }}
    >
      {choices.map((choice) => (
        <ToggleGroup.Item key={choice} value={choice}>
          {choice}
          {countOf && <span>{countOf(choice)?.toLocaleString('en-GB')}</span>}
        </ToggleGroup.Item>
      ))}
    </ToggleGroup.Root>
  );
}
