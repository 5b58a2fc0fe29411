import { awsError } from './aws-error.ts';

const failure = (name: string, message: string, $fault: 'client' | 'server') =>
  Object.assign(new Error(message), { name, $fault, $metadata: { httpStatusCode: 400 } });

it('tells what AWS refused, and who is at fault', () => {
  const refused = awsError('Error creating user', failure('LimitExceeded', 'too many users', 'client'));
  expect([refused.status, refused.message]).toEqual([
    400,
    'Error creating user: LimitExceeded: too many users (status 400)',
  ]);
  expect(awsError('Error', failure('ThrottlingException', 'slower', 'client')).status).toBe(500);
  expect(awsError('Error', refused)).toBe(refused);
});

it('keeps to itself what AWS quotes of a request that it takes for forged', () => {
  const quoted = 'The Canonical String should have been: x-amz-security-token:canary';
  const refused = awsError('Error', failure('InvalidSignatureException', quoted, 'client'));
  expect(refused.message).toContain('the request signature does not match the access key');
  // The log writes causes, too.
  expect(refused.cause).toBeUndefined();
  expect(refused.message).not.toContain('canary');
});
