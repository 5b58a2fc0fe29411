import { trimPath } from '../admin/form-values.ts';

/** A typed mount path, with one slash at its end. */
export const mountPathOf = (text: string): string => `${trimPath(text)}/`;
