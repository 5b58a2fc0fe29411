import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { copiesOfWrite } from '../../api/copies.ts';
import { bodyOf } from '../../engines/api-document.ts';
import type { FormField } from '../../engines/api-document.ts';
import { CopyAs } from '../../parts/copy-as.tsx';

interface WriteElsewhereProps {
  readonly path: string;
  readonly fields: readonly FormField[];
  readonly typed: ReadonlyMap<string, string>;
}

/** The same write for other tools, with what is typed so far. */
export function WriteElsewhere({ path, fields, typed }: WriteElsewhereProps): ReactElement | null {
  const hidden = fields.filter(({ schema }) => schema['x-vault-displayAttrs']?.sensitive).map(({ name }) => name);
  try {
    return <CopyAs forms={copiesOfWrite(path, bodyOf(fields, typed), new Set(hidden))} />;
  } catch (error) {
    // An object is half typed.
    if (error instanceof ApiError) return null;
    throw error;
  }
}
