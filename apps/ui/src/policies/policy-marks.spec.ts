import { ApiError } from '../api/api-error.ts';
import { policyMarks } from './policy-marks.ts';

it('puts a refusal where the server found it', () => {
  const reason = 'path "a": invalid capability "reed": expected read';
  expect(
    policyMarks(undefined, new ApiError(400, 'any wording', [{ type: 'policy-syntax', line: 2, column: 18, reason }])),
  ).toEqual([{ line: 2, column: 18, text: 'path "a": invalid capability "reed": expected read', isWrong: true }]);
  expect(policyMarks(undefined, new ApiError(403, 'permission denied'))).toEqual([]);
});

it('puts a finding at its line', () => {
  const trial = {
    warnings: [{ line: 3, text: 'no effect' }],
    changes: [],
    holders: [],
    tokens: 0,
    complete: true,
    unknown: [],
  };
  expect(policyMarks(trial, null)).toEqual([{ line: 3, column: 1, text: 'no effect', isWrong: false }]);
});
