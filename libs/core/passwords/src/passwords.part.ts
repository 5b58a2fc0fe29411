import { definePart } from '@coffer/core-define-part';
import { ROLLED_BACK } from '@coffer/sdk';
import { passwordPolicyPaths } from './password-policies.path.ts';
import { PasswordPolicyService } from './password-policy-service.ts';

/** Makes passwords by named policies. */
export const passwords = definePart({
  name: 'passwords',
  needs: [],
  create: ({ barrier, random }) => new PasswordPolicyService({ backend: barrier, random }),
  records: { 'sys/password-policy/': ROLLED_BACK },
  paths: passwordPolicyPaths,
});
