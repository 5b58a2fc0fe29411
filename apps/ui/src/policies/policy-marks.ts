import { detailOf } from '../api/api-error.ts';
import type { Mark } from '../editor/marks.ts';
import type { Trial } from './policy-api.ts';

/** What the server said of a policy that it tried, by its places in the text. */
export function policyMarks(trial: Trial | undefined, error: unknown): readonly Mark[] {
  const syntax = detailOf(error, 'policy-syntax');
  if (syntax) return [{ line: syntax.line, column: syntax.column, text: syntax.reason, isWrong: true }];
  return (trial?.warnings ?? []).map(({ line, text }) => ({ line, column: 1, text, isWrong: false }));
}
