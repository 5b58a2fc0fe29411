import { IdentityTexts, PLACEHOLDER, isIdentityExpression } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import type { ProviderMethod } from '../records.ts';

/** The method's `username_format`, with the short placeholders of `sys/mfa/method` written out. */
export function usernameFormatOf({ usernameFormat, mountAccessor }: ProviderMethod): string {
  if (mountAccessor === undefined) return usernameFormat;
  return (usernameFormat || '{{alias.name}}')
    .replaceAll(/\{\{\s*entity\./g, '{{identity.entity.')
    .replaceAll(/\{\{\s*alias\./g, () => `{{identity.entity.aliases.${mountAccessor}.`);
}

/** Whether each placeholder of a `username_format` is closed, and can have a value. */
export const isUsableFormat = (format: string): boolean =>
  !/\{\{|\}\}/.test(
    format.replaceAll(PLACEHOLDER, (whole, expression: string) =>
      isIdentityExpression(expression.trim()) ? '' : whole,
    ),
  );

/**
 * The name by which a provider knows an entity: by default, the entity's name.
 *
 * @returns undefined where a placeholder has no value: a part of a name may be somebody else's
 */
export function usernameOf(format: string, entity: EntityView): string | undefined {
  if (format === '') return entity.name;
  return isUsableFormat(format) ? new IdentityTexts(entity).fill(format, true) : undefined;
}
