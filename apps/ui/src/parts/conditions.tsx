import type { ReactElement } from 'react';
import type { Condition } from '../api/capabilities.ts';
import { listed } from '../words/time.ts';

/** Marks what needs an approval or MFA. */
export const Conditions = ({ of }: { readonly of: readonly Condition[] }): ReactElement | null =>
  of.length === 0 ? null : <span className="condition-mark">Needs {listed([...new Set(of)])}</span>;
