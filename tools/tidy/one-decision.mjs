const ACL = /^(Acl|acl|aclFor|aclOf)$/;
const DECISION = /^(decide|isGrant|isForbidden)$/;

/** Code outside the authorizer that reads policies, or interprets a decision, itself. */
export const oneDecision = {
  meta: {
    type: 'problem',
    schema: [{ enum: ['may-decide'] }],
    messages: {
      used: "'{{name}}' is for the authorizer. Declare the ordinary request in `actsAs`, or pass it to `requireAccess` or `permits`.",
    },
  },
  create(context) {
    const check = (pattern, node) => {
      const name = node.name ?? node.value;
      if (pattern.test(name)) context.report({ node, messageId: 'used', data: { name } });
    };
    return {
      MemberExpression: ({ property }) => check(ACL, property),
      'ObjectPattern > Property': ({ key }) => check(ACL, key),
      'ImportDeclaration[source.value=/^@coffer.core-/] > ImportSpecifier'({ imported }) {
        check(ACL, imported);
        if (context.options.length === 0) check(DECISION, imported);
      },
    };
  },
};
