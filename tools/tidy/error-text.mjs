const SEARCH = /^(includes|startsWith|endsWith|indexOf|match|search|some)$/;
const TEXT = /^(message|errors)$/;

/** Whether the expression is `message` or `errors`, such a member, `messageOf(…)`, or the `join` of one of these. */
function isErrorText(node) {
  if (node?.type === 'ChainExpression') return isErrorText(node.expression);
  if (node?.type === 'CallExpression')
    return (
      node.callee.name === 'messageOf' || (node.callee.property?.name === 'join' && isErrorText(node.callee.object))
    );
  return TEXT.test(node?.name ?? node?.property?.name ?? '');
}

/** Code that decides by the text of an error, which a change of wording would break silently. */
export const errorText = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { matched: "Decide by the error's code. A server's texts become codes in `response-codes.ts`." },
  },
  create: (context) => ({
    'CallExpression[callee.type="MemberExpression"]'(node) {
      const { object, property } = node.callee;
      const isSearched = SEARCH.test(property.name ?? '') && isErrorText(object);
      const isTested = property.name === 'test' && isErrorText(node.arguments[0]);
      if (isSearched || isTested) context.report({ node, messageId: 'matched' });
    },
  }),
};
