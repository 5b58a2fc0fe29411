import { TemplateError, parseNameTemplate } from '@coffer/name-template';
import { badRequest } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

const TEMPLATE =
  '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (unix_time) (random 24) | truncate 62 | lowercase }}';

/** Of what a name is made, by the names in Vault's templates. */
interface NameParts {
  readonly DisplayName: string;
  readonly RoleName: string;
}

/**
 * A name for what is made in the cluster.
 *
 * @param template '' for the usual one
 * @throws RequestError for a template that makes none
 */
export function newObjectName(
  template: string,
  parts: NameParts,
  world: Pick<MountContext, 'clock' | 'random'>,
): string {
  try {
    const name = parseNameTemplate(template || TEMPLATE).make({ ...parts }, world);
    // Display names may hold what names of Kubernetes (RFC 1123) may not.
    return name.replace(/[^A-Za-z0-9.-]/g, '-').replace(/^[.-]+|[.-]+$/g, '');
  } catch (error) {
    if (error instanceof TemplateError) throw badRequest(`unable to initialize name template: ${error.message}`);
    throw error;
  }
}
