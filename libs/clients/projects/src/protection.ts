/* What the access review says of a project's environments. */
import { WRITES } from './policies.ts';
import { environmentPath } from './project.ts';
import type { Project } from './project.ts';
import { adviceRequest } from './request.ts';
import type { SendRequest } from './request.ts';

interface AccessRow {
  readonly name: string;
  readonly entity_id: string;
  readonly capabilities: readonly string[];
  readonly conditions: readonly { readonly type: string; readonly capabilities: readonly string[] }[];
  readonly grants: readonly { readonly group: string }[];
}

interface Report {
  /** Set if it covers the secrets below the one that was named. */
  readonly folder?: string;
  readonly rows: readonly AccessRow[];
  /** A server that does not send it may have omitted rows. */
  readonly rows_omitted?: boolean;
}

interface Protection extends Record<'warnings' | 'unknown', readonly string[]> {
  /** The clients that a group gives access to a protected environment. */
  readonly groupMembers: readonly string[];
}

const NAMES_MAX = 10;

const writesAlone = ({ capabilities, conditions }: AccessRow): boolean =>
  WRITES.some(
    (write) =>
      capabilities.includes(write) &&
      !conditions.some((each) => each.type === 'approval' && each.capabilities.includes(write)),
  );

/** Names the clients that can change a protected environment without approval. @param entityIds only these */
export async function checkProtection(
  send: SendRequest,
  project: Project,
  entityIds?: readonly string[],
): Promise<Protection> {
  const warnings: string[] = [];
  const unknown: string[] = [];
  const groupMembers = new Set<string>();
  for (const environment of project.environments.filter(({ isProtected }) => isProtected)) {
    const path = environmentPath(project, environment.name);
    const query = { path };
    const { data: report, failure } = await adviceRequest<Report>(send, {
      method: 'GET',
      path: 'sys/access/who',
      query,
    });
    if (!report?.folder || report.rows_omitted !== false)
      unknown.push(`who can change ${path} without approval${failure}`);
    const rows = report?.rows ?? [];
    for (const { name, grants } of rows) if (grants.some(({ group }) => group)) groupMembers.add(name);
    const wanted = rows.filter((row) => writesAlone(row) && (entityIds?.includes(row.entity_id) ?? true));
    const writers = [...new Set(wanted.map(({ name }) => name))];
    const more = writers.length > NAMES_MAX ? ` and ${String(writers.length - NAMES_MAX)} more` : '';
    if (writers.length > 0)
      warnings.push(`${path} can be changed without approval by: ${writers.slice(0, NAMES_MAX).join(', ')}${more}.`);
  }
  return { warnings, unknown, groupMembers: [...groupMembers] };
}
