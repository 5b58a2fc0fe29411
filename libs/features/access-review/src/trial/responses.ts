import { returns, schema } from '@coffer/sdk';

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
