import { returns, schema } from '@coffer/sdk';

const verdictShape = {
  subject: schema.string('Whose access was decided, such as `your own token` or `userpass/ann at the next login`.'),
  allowed: schema.bool('Whether the request is allowed, perhaps only with MFA or approval.'),
  uncertain: schema.bool('Set if a check at run time may still deny the request. The message names it.').optional(),
  decision: schema.enum('The access decision.', ['permit', 'conditional', 'deny', 'not-applicable']),
  reason: schema.string('Code of the reason.'),
  message: schema.string('The reason in words.'),
};

export const explanationResponse = returns.data({
  path: schema.string('The path that was checked.'),
  operation: schema.string('The operation that was checked.'),
  ...verdictShape,
  rules: schema.array('The rules that bear on the request.', {
    policy: schema.string('Name of the policy.'),
    namespace: schema.string('Namespace of the policy, if it is not that of the deciding policies.').optional(),
    line: schema.int('Line of the rule.'),
    path: schema.string('Its path, with templates filled in.'),
    capabilities: schema.strings('Its capabilities.'),
    decides: schema.bool('Whether it decides the request.'),
    why: schema.string('Why it does or does not.'),
  }),
  policy_namespace: schema.string('Namespace of the deciding policies.').optional(),
  groups: schema.strings('Groups that grant them.').optional(),
  grant: schema.string('A policy that would allow the request.').optional(),
  advice: schema.string('What else to do.').optional(),
  secret_path: schema.string('Where the secret is, if not at the path.').optional(),
  other_logins: schema.array('With `name`: the verdicts for its other logins and tokens.', verdictShape).optional(),
});
