import type { ReactElement } from 'react';
import { Icon } from './icon.tsx';

interface IncompleteProps {
  /** Such as `report`. */
  readonly noun: string;
  /** What is missing, and why. */
  readonly gaps: readonly string[];
}

/** Warns that a result covers only a part, if it has gaps. It belongs above the result's counts. */
export const Incomplete = ({ noun, gaps }: IncompleteProps): ReactElement | null =>
  gaps.length === 0 ? null : (
    <div className="trouble incomplete" role="status">
      <b className="row">
        <Icon name="warn" />
        The {noun} is incomplete.
      </b>
      <ul>
        {gaps.map((gap) => (
          <li key={gap}>{gap}</li>
        ))}
      </ul>
    </div>
  );
