import { WRITES } from './policies.ts';
import { environmentPath } from './project.ts';
import type { Project } from './project.ts';
import { optionalRequest } from './request.ts';
import type { SendRequest } from './request.ts';

interface AccessRow {
  readonly name: string;
  readonly entity_id: string;
  readonly capabilities: readonly string[];
  readonly conditions: readonly { readonly type: string; readonly capabilities: readonly string[] }[];
}

const NAMES_MAX = 10;

const writesAlone = ({ capabilities, conditions }: AccessRow): boolean =>
  WRITES.some(
    (write) =>
      capabilities.includes(write) &&
      !conditions.some((each) => each.type === 'approval' && each.capabilities.includes(write)),
  );

/** Asks about both the secret and the folder. @returns undefined if the access review is not available */
async function unreviewedWriters(
  send: SendRequest,
  secret: string,
  entityIds: readonly string[] | undefined,
): Promise<readonly string[] | undefined> {
  const names = new Set<string>();
  for (const path of [secret, `${secret}/`]) {
    const report = await optionalRequest<{ rows: AccessRow[] }>(send, {
      method: 'GET',
      path: 'sys/access/who',
      query: { path },
    });
    if (!report?.data) return undefined;
    for (const row of report.data.rows.filter(writesAlone))
      if (entityIds?.includes(row.entity_id) ?? true) names.add(row.name);
  }
  return [...names];
}

/** Names the clients that can change a protected environment without approval. @param entityIds only these */
export async function checkProtection(
  send: SendRequest,
  project: Project,
  entityIds?: readonly string[],
): Promise<Record<'warnings' | 'unknown', readonly string[]>> {
  const warnings: string[] = [];
  const unknown: string[] = [];
  for (const environment of project.environments.filter(({ isProtected }) => isProtected)) {
    const path = environmentPath(project, environment.name);
    const writers = await unreviewedWriters(send, path, entityIds);
    if (!writers) unknown.push(`who can change ${path} without approval`);
    else if (writers.length > 0) {
      const more = writers.length > NAMES_MAX ? ` and ${String(writers.length - NAMES_MAX)} more` : '';
      warnings.push(`${path} can be changed without approval by: ${writers.slice(0, NAMES_MAX).join(', ')}${more}.`);
    }
  }
  return { warnings, unknown };
}
