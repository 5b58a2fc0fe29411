import { ApiError } from '../../api/api-error.ts';
import { nameProblem } from '../../engines/layouts/object-kind.ts';

/** A typed mount path, with one slash at its end. */
export const mountPathOf = (text: string): string => `${text.trim().replaceAll(/^\/+|\/+$/g, '')}/`;

/** @throws ApiError 400 for a path that a browser would resolve to another one */
export function assertMountPath(label: string, path: string): void {
  if (nameProblem({ allowsSlashInName: true }, path.slice(0, -1)))
    throw new ApiError(400, `${label}: no segment may be empty, "." or ".."`);
}
