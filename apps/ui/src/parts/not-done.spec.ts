import { ApiError } from '../api/api-error.ts';
import { notDone } from './not-done.ts';

const LOST = 'the outcome of the request is unknown';

test.each([
  ['no answer', new ApiError(0, 'no response'), 'This node is not responding. The change may have been applied: '],
  [
    'an active node that was lost',
    new ApiError(503, LOST, [{ type: 'outcome-unknown' }]),
    `${LOST}. The change may have been applied: `,
  ],
  [
    'an answer that came too late',
    new ApiError(504, 'deadline exceeded'),
    'deadline exceeded. The change may have been applied: ',
  ],
  ['a sealed node', new ApiError(503, 'Vault is sealed'), 'Not saved. Vault is sealed.'],
  ['a refusal', new ApiError(403, 'permission denied'), 'Not saved. Your policies deny this request.'],
  ['a mistake', new ApiError(400, 'no such type'), 'Not saved. no such type.'],
])('after %s it says what is known', (_, error, begin) => {
  expect(notDone('Not saved.', error).startsWith(begin)).toBe(true);
});
