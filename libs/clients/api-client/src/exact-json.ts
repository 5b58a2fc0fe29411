import { isRawJson } from '@coffer/kernel';

export { parseExactJson } from '@coffer/kernel';

/** A number that is kept as its text. */
export const exactNumber = (value: unknown): string | undefined => (isRawJson(value) ? value.rawJSON : undefined);
