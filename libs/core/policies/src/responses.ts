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
