import { readNames } from './read-names.mjs';

let names;

/** The property whose type is written out in place and holds this member: `display` in `display: { name: string }`. */
const holderOf = (member) => member.parent.parent?.parent?.key?.name;

/** A member of a type that no production code reads: a promise that nothing keeps. For `libs/sdk/sdk` and `libs/core/api`. */
export const unreadMember = {
  meta: { type: 'problem', schema: [], messages: { unread: "No code reads '{{name}}'. Use it, or delete it." } },
  create(context) {
    names ??= readNames();
    const check = (member) => {
      const name = member.key.name ?? member.key.value;
      if (name === undefined || names.read.has(name) || names.spread.has(holderOf(member))) return;
      context.report({ node: member.key, messageId: 'unread', data: { name } });
    };
    return { TSPropertySignature: check, TSMethodSignature: check };
  },
};
