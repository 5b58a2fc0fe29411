import { returns, schema } from '@coffer/sdk';

export const capabilitiesResponse = returns.data(
  schema.record('Capabilities by path. Those of a single path are also in `capabilities`.', schema.strings()),
);

const policyShape = {
  name: schema.string('Name of the policy.'),
  version: schema.int('Its version, for `cas`.'),
  cas_required: schema.bool('Whether writes require check-and-set.'),
  modified: schema.string('When it last changed (RFC 3339).').optional(),
  expiration: schema.string('When it expires (RFC 3339).').optional(),
  allow_slashes_in_identity_templates: schema.bool('Whether template values may contain slashes.'),
  allow_wildcards_in_identity_templates: schema.bool('Whether template values may contain wildcards.'),
};

export const policyResponse = returns.data({
  ...policyShape,
  policy: schema.string('Text of the policy.'),
});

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

const conditionShape = {
  condition: schema.string('Its key in a rule, such as `control_group`, or `deny`.'),
  operations: schema.strings('The capabilities that it changes for.'),
  indirect: schema.bool('Whether it matters only where another route, namespace or token grants the request.'),
  description: schema.string('The change in words, such as "without approval".'),
};

export const changeShape = {
  path: schema.string('The affected path.'),
  gained: schema.strings('Capabilities gained.'),
  lost: schema.strings('Capabilities lost.'),
  restrictions: schema.bool('Whether any condition changes.').optional(),
  loosened: schema.array('Conditions that are removed or loosened.', conditionShape).optional(),
  tightened: schema.array('Conditions that are added or tightened.', conditionShape).optional(),
};

export const trialResponse = returns.data({
  warnings: schema.array('Likely mistakes in the policy.', {
    line: schema.int('Line of the policy.'),
    text: schema.string('The warning.'),
  }),
  changes: schema.array('Changes for a token with this policy alone.', changeShape),
  holders: schema.array('Holders whose access changes.', {
    name: schema.string('Name of the holder.'),
    client_name: schema.string('Names of its first clients, such as `worker (AppRole)`.').optional(),
    tokens: schema.int('Number of its tokens.'),
    changes: schema.array('Its changes.', changeShape),
  }),
  idle: schema
    .array('Users and roles without a service token whose next login changes.', {
      name: schema.string('MOUNT/NAME.'),
      changes: schema.array('Its changes.', changeShape),
    })
    .optional(),
  tokens: schema.int('Number of tokens with the policy.'),
  complete: schema.bool('Whether all tokens were examined.'),
  unknown: schema.strings('Effects that could not be evaluated.'),
});
