import type { ReactElement } from 'react';
import './reason.css';

interface ReasonFieldProps {
  readonly value: string;
  readonly change: (value: string) => void;
}

export const ReasonField = ({ value, change }: ReasonFieldProps): ReactElement => (
  <label className="field">
    Reason (optional)
    <input
      autoComplete="off"
      maxLength={500}
      placeholder="Others will see it. Do not enter secrets."
      value={value}
      onChange={(event) => change(event.target.value)}
    />
  </label>
);

/** Text that somebody else wrote. */
export const Reason = ({ text }: { readonly text: string | null | undefined }): ReactElement | undefined =>
  text ? (
    <blockquote className="request-reason" dir="auto">
      {text}
    </blockquote>
  ) : undefined;
