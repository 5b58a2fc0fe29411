import { TemplateError } from '@coffer/go-template';
import { BoundedCache } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { parseNameTemplate } from './name-template.ts';
import type { NameTemplate } from './name-template.ts';

/** To read a template takes longer than to make a name by it. Of their texts together, in characters. */
const KEPT_MAX = 20_000;
const kept = new BoundedCache<string, NameTemplate>(KEPT_MAX, (_, text) => text.length + 1);

function templateOf(text: string): NameTemplate {
  let template = kept.get(text);
  if (!template) kept.set(text, (template = parseNameTemplate(text)));
  return template;
}

/**
 * A name by the `username_template` that an operator wrote.
 *
 * @param parts what `{{.DisplayName}}` and the like stand for
 * @throws RequestError that names the field, for a template that makes no name
 */
export function userNameBy(
  template: string,
  parts: Readonly<Record<string, string>>,
  world: Pick<MountContext, 'clock' | 'random'>,
): string {
  try {
    return templateOf(template).make(parts, world);
  } catch (error) {
    if (error instanceof TemplateError) throw badRequest(`username_template: ${error.message}`);
    throw error;
  }
}
