import type { CorePath } from '@coffer/core-api';
import type { Told } from './explainer.ts';

type Traits = Pick<CorePath, 'alsoNeeds' | 'unauthenticated'>;

/** Marks an explanation as uncertain if the path's handler checks more than the decision does. See `alsoNeeds`. */
export function withUncertainty(told: Told, { alsoNeeds, unauthenticated }: Traits = {}): Told {
  if (alsoNeeds === undefined) return told;
  const needs = `the request also needs ${alsoNeeds}, which is checked only when it runs`;
  if (unauthenticated) {
    // The handler alone authorizes such a path, so even a root token may be denied.
    const message = `the path needs no rule of its own, but restrictions on it hold, and ${needs}`;
    return { ...told, isUncertain: true, message };
  }
  const isGranted = told.decision === 'permit' || told.decision === 'conditional';
  if (!isGranted || told.reason === 'root') return told;
  return { ...told, isUncertain: true, message: `${told.message}, but ${needs}` };
}
