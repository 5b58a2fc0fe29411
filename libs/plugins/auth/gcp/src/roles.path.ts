import { badRequest, definePath, field, listPath, returns, schema, warnOfMaxTtl } from '@coffer/sdk';
import type { RequestContext, ResponseWith } from '@coffer/sdk';
import type { GcpMount } from './gcp-mount.ts';
import { applyRoleFields, checkRole, describeRole, labelsOf, nameField, roleFields, sorted } from './role-fields.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

/** Vault responds to these writes with status 200 and no data. */
function store({ mount }: GcpMount, name: string, role: Role, { view, warn }: RequestContext): ResponseWith {
  checkRole(role, warn);
  warnOfMaxTtl(role.parameters, mount.system, warn);
  roles.put(view, name, role);
  return { status: 200 };
}

const settingsResponse = returns.settings(
  roleFields,
  ['name', 'service_accounts', 'project_id', 'bound_zone', 'bound_region', 'bound_instance_group'],
  {
    role_id: schema.string('ID of the role.'),
    bound_labels: schema.keyValues('Labels that an instance must have.').optional(),
  },
);

const rolePath = definePath('role/:name', {
  fields: roleFields,
  help: {
    synopsis: 'Creates, reads, updates and deletes a role.',
    description: 'A role defines which service accounts or instances may log in, and the properties of their tokens.',
  },
  exists: (_: GcpMount, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: GcpMount, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: describeRole(role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (gcp: GcpMount, sent, context) => {
      const before = await roles.get(context.view, sent.name);
      const role = applyRoleFields(sent, before, () => gcp.mount.random.uuid());
      return store(gcp, sent.name, role, context);
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: GcpMount, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});

type Edit = (role: Role, add: readonly string[], remove: readonly string[]) => Partial<Role>;

const editPath = (segment: string, type: Role['type'], help: { add: string; remove: string }, edit: Edit) =>
  definePath(`role/:name/${segment}`, {
    fields: {
      name: nameField,
      add: field.commaStrings(help.add, { default: [] }),
      remove: field.commaStrings(help.remove, { default: [] }),
    },
    help: { synopsis: `Adds and removes bound ${segment.replace('-', ' ')} of a role of type ${type}.` },
    otherPaths: ({ captures: { name = '' } }) => [{ path: `role/${name}`, onlyParameters: [] }],
    target: (_: GcpMount, { name }, { view }) => roles.has(view, name),
    update: {
      summary: `Edit the bound ${segment.replace('-', ' ')}`,
      response: returns.empty,
      handler: async (gcp: GcpMount, { name, add, remove }, context) => {
        if (add.length + remove.length === 0) throw badRequest('must provide at least one value to add or remove');
        const role = await roles.get(context.view, name);
        if (!role) throw badRequest(`role "${name}" not found`);
        if (role.type !== type) throw badRequest(`role "${name}" has type ${role.type}; this path requires ${type}`);
        return store(gcp, name, { ...role, ...edit(role, add, remove) }, context);
      },
    },
  });

const serviceAccountsPath = editPath(
  'service-accounts',
  'iam',
  { add: 'Email addresses or IDs of service accounts to add.', remove: 'Service accounts to remove.' },
  (role, add, remove) => ({
    serviceAccounts: sorted([...role.serviceAccounts, ...add]).filter((each) => !remove.includes(each)),
  }),
);

const labelsPath = editPath(
  'labels',
  'gce',
  { add: 'Labels to add, as key:value.', remove: 'Keys of the labels to remove.' },
  (role, add, remove) => ({ labels: labelsOf('add', add, role.labels).filter(([key]) => !remove.includes(key)) }),
);

/** The ID names the entity aliases of the role: with a new one, logins would not find their entities. */
const importPath = definePath('import/role/:name', {
  fields: { ...roleFields, role_id: field.string('ID of the role, which names entity aliases.', { default: '' }) },
  help: {
    synopsis: 'Imports a role with its ID.',
    description: 'Used by "operator import". An existing role is never changed.',
  },
  sudo: true,
  actsAs: ({ name }) => [['create', `role/${name}`]],
  update: {
    summary: 'Import a role',
    response: returns.empty,
    handler: async (gcp: GcpMount, sent, context) => {
      if (await roles.has(context.view, sent.name)) throw badRequest(`role "${sent.name}" already exists`);
      const role = applyRoleFields(sent, undefined, () => sent.role_id || gcp.mount.random.uuid());
      return store(gcp, sent.name, role, context);
    },
  },
});

export const rolePaths = [
  ...['role', 'roles'].map((pattern) => listPath(pattern, roles, 'Lists the roles.', 'List the roles')),
  rolePath,
  serviceAccountsPath,
  labelsPath,
  importPath,
];
