import { GoStruct, GoTemplate, TemplateError, fromBytesText, templateBudget, toBytesText } from '@coffer/go-template';
import { BoundedCache } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import { FUNCTION_NAMES, functionsIn } from './functions.ts';

/** Longer templates take long to read, and say nothing more about a name. In characters. */
const TEMPLATE_MAX = 2000;
/** Of all actions together: what is nested deeply takes long to read. The texts between them do not count. */
const ACTIONS_MAX = 2000;
/** Of all texts together that a template has to do with while it makes one name. Names have a hundred characters. */
const CHARACTERS_MAX = 10_000;
/** To read a template takes longer than to make a name by it. Of the texts of those that are kept, in characters. */
const KEPT_MAX = 20_000;

const kept = new BoundedCache<string, GoTemplate>(KEPT_MAX, (_, text) => text.length + 1);

/** A template that makes names of users in other systems. */
export interface NameTemplate {
  /**
   * Another name with each call, where the template has something random in it.
   *
   * @param values what `{{.DisplayName}}` and the like stand for
   * @throws TemplateError for a field that is not among them, where a function cannot work with what it gets, and where
   *   texts get too long
   */
  make(values: Readonly<Record<string, string>>, world: { readonly clock: Clock; readonly random: Random }): string;
}

/**
 * Reads a template for names as Vault has them: Go's `text/template` with the functions of
 * https://developer.hashicorp.com/vault/docs/concepts/username-templating.
 *
 * @example
 *     const template = parseNameTemplate('v-{{.RoleName | truncate 8}}-{{random 20}}');
 *     const name = template.make({ RoleName: 'readonly' }, mount);
 *
 * @param lengthMax in characters; more than usual for templates that make whole texts
 * @throws TemplateError
 */
export function parseNameTemplate(text: string, lengthMax = TEMPLATE_MAX): NameTemplate {
  if (text.length > lengthMax)
    throw new TemplateError(`expected at most ${String(lengthMax)} characters, got ${String(text.length)}`);
  if (text.length > ACTIONS_MAX && actionsLength(text) > ACTIONS_MAX)
    throw new TemplateError(`expected at most ${String(ACTIONS_MAX)} characters in all actions together`);
  const template = kept.get(text) ?? new GoTemplate(text, { functions: FUNCTION_NAMES });
  kept.set(text, template);
  return {
    make: (values, world) => {
      const budget = templateBudget(CHARACTERS_MAX);
      const fields = new Map(Object.entries(values).map(([name, value]) => [name, toBytesText(value)]));
      const functions = functionsIn({ ...world, budget });
      return fromBytesText(template.run(new GoStruct('the values', fields), { functions, budget }));
    },
  };
}

/** All that stands behind a `{{`, up to its `}}`. */
const actionsLength = (text: string): number =>
  text
    .split('{{')
    .slice(1)
    .reduce((sum, part) => sum + (part.includes('}}') ? part.indexOf('}}') : part.length), 0);
