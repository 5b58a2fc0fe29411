import {
  applyTokenFields,
  badRequest,
  collection,
  definePath,
  describeTokenParameters,
  field,
  listPath,
  tokenFields,
} from '@coffer/sdk';
import type { Response, TokenParameters } from '@coffer/sdk';
import type { SpiffeMount } from './spiffe-mount.ts';

/** A role: it says which workloads may log in, and what their tokens get. Stored under the folded name. */
export interface Role {
  readonly patterns: readonly string[];
  readonly displayName: string;
  /** Of the alias. */
  readonly aliasMetadata: Readonly<Record<string, string>>;
  readonly parameters: TokenParameters;
}

export const roles = collection<Role>('role/');

/** The response to reads and to writes: Terraform takes its state from the latter. */
function describe(name: string, { patterns, displayName, aliasMetadata, parameters }: Role): Response {
  const own = { workload_id_patterns: patterns, display_name: displayName, alias_metadata: aliasMetadata };
  return { data: { name, ...describeTokenParameters(parameters), ...own } };
}

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'The names of the roles');

export const rolePath = definePath('role/:name', {
  fields: {
    name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
    workload_id_patterns: field.commaStrings(
      'Workloads that may log in, without the trust domain: billing/api. A + is any part, and a * at the end any text.',
    ),
    display_name: field.string('Name of the tokens; that of the role if left out.'),
    ...tokenFields,
  },
  help: { synopsis: 'Makes, shows, changes and removes a role.' },
  exists: (_: SpiffeMount, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    handler: async (_: SpiffeMount, { name }, { view }): Promise<Response | undefined> => {
      const role = await roles.get(view, name);
      return role && describe(name, role);
    },
  },
  update: {
    summary: 'Make or change a role',
    handler: async (_: SpiffeMount, sent, { view }): Promise<Response> => {
      const before = await roles.get(view, sent.name);
      const patterns = sent.workload_id_patterns?.filter((each) => each !== '') ?? before?.patterns ?? [];
      if (patterns.length === 0) throw badRequest('missing workload_id_patterns');
      const odd = patterns.find((pattern) => pattern.slice(0, -1).includes('*') || pattern.includes('://'));
      if (odd !== undefined)
        throw badRequest(`workload_id_patterns: "${odd}" has a * before its end, or a trust domain`);
      const role: Role = {
        patterns,
        displayName: (sent.display_name ?? before?.displayName) || sent.name,
        aliasMetadata: sent.alias_metadata ?? before?.aliasMetadata ?? {},
        parameters: applyTokenFields(sent, before?.parameters),
      };
      roles.put(view, sent.name, role);
      return describe(sent.name, role);
    },
  },
  delete: {
    summary: 'Remove a role',
    handler: (_: SpiffeMount, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
