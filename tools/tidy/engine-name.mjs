import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const plugins = join(import.meta.dirname, '../../libs/plugins');

/**
 * Types whose names mean something else as well: those that the core brings itself, a format of tokens, storages. Only comparisons with
 * the type of a mount count.
 */
const COMMON_WORDS = new Set(['identity', 'system', 'token', 'jwt', 'consul', 'kubernetes']);
const ENGINES = new Set(['secrets', 'auth'].flatMap((folder) => readdirSync(join(plugins, folder)))).difference(
  COMMON_WORDS,
);

const isMountType = (node) =>
  (node.type === 'MemberExpression' &&
    node.property.name === 'type' &&
    /^(entry|mount|builtIn)$/.test(node.object.name ?? node.object.property?.name ?? '')) ||
  node.name === 'mountType';

/** The name of an engine or auth method in code that serves all of them. A trait of the type says what is special about it. */
export const engineName = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { named: "The core names the type '{{name}}'. Declare a trait on the type and ask for that." },
  },
  create(context) {
    const report = (node) => context.report({ node, messageId: 'named', data: { name: node.value } });
    return {
      Literal(node) {
        if (ENGINES.has(node.value)) report(node);
      },
      'BinaryExpression[operator=/^[!=]==$/]'({ left, right }) {
        if (isMountType(left) && COMMON_WORDS.has(right.value)) report(right);
      },
    };
  },
};
