import { count, listed } from '../words/time.ts';
import type { Change, Trial } from './policy-api.ts';

/** One sentence of a preview: verb, path, condition. */
export interface Effect {
  readonly kind: 'gain' | 'loss' | 'unknown';
  readonly verb: string;
  readonly path: string;
  readonly condition: string;
}

/** A loosened condition is a gain, and a tightened one a loss. */
export const effectsOf = (changes: readonly Change[]): readonly Effect[] =>
  changes.flatMap(({ path, gained, lost, restrictions, loosened, tightened }) => {
    const effects: Effect[] = [];
    const add = (kind: Effect['kind'], verb: string, condition = ''): number =>
      effects.push({ kind, verb, path, condition });
    if (gained.length > 0) add('gain', `may ${listed(gained)}`);
    if (lost.length > 0) add('loss', `may no longer ${listed(lost)}`);
    for (const { operations, description } of loosened ?? []) add('gain', `may ${listed(operations)}`, description);
    for (const { operations, description } of tightened ?? []) add('loss', `may ${listed(operations)}`, description);
    if (restrictions && !loosened && !tightened) add('unknown', 'has other conditions on', '(weaker or stricter)');
    return effects;
  });

export const unknownsOf = ({ complete, unknown }: Trial): readonly string[] => [
  ...(complete ? [] : ['There are more tokens than were checked.']),
  ...unknown,
];

/** Undefined if the list of holders says all. */
export function summaryOf(trial: Trial): string | undefined {
  if (unknownsOf(trial).length > 0) return 'The preview is incomplete.';
  if (trial.holders.length > 0 || trial.idle?.length) return undefined;
  if (trial.tokens === 0) return 'No service token currently has this policy.';
  const tokens = `the ${count(trial.tokens, 'token')} with this policy`;
  return trial.changes.length > 0
    ? `No difference was found for ${tokens}, but there is one for new tokens.`
    : `Nothing changes for ${tokens}.`;
}
