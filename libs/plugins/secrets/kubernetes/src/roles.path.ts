import { parseSelector } from '@coffer/kubernetes-api/objects';
import { badRequest, definePath, field, listPath, returns, schema } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import type { Cluster } from './cluster.ts';
import { config } from './config.ts';
import { newObjectName } from './object-name.ts';
import { refuseAccountOf } from './own-account.ts';
import { ROLE_TYPES, roles } from './role.ts';
import type { Role, RoleType } from './role.ts';
import { parseRules } from './role-rules.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The names of the roles');

const roleFields = {
  name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  allowed_kubernetes_namespaces: field.commaStrings('Namespaces in which tokens may be generated; `*` for all.'),
  allowed_kubernetes_namespace_selector: field.string(
    'Label selector for additional namespaces, as {"matchLabels": {"team": "web"}} in JSON or YAML.',
  ),
  token_default_ttl: field.duration("Default lease TTL. Default: the mount's default TTL.", { defaultsToMount: true }),
  token_max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL.", { defaultsToMount: true }),
  token_default_audiences: field.commaStrings('Default audiences of tokens.'),
  service_account_name: field.string('Existing service account to generate tokens for.'),
  kubernetes_role_name: field.string('Existing Role or ClusterRole to bind to a new service account for each token.'),
  kubernetes_role_type: field.string('Kind of the Kubernetes role: Role or ClusterRole.', {
    allowedValues: ROLE_TYPES,
  }),
  generated_role_rules: field.string(
    'Rules of a role to create with each service account, as {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]} in JSON or YAML.',
  ),
  name_template: field.string('Template for the names of created objects, with {{.DisplayName}} and {{.RoleName}}.'),
  extra_labels: field.keyValues('Additional labels for created objects, as key=value.'),
  extra_annotations: field.keyValues('Annotations for created objects, as key=value.'),
};

const describe = (name: string, role: Role) => ({
  name,
  allowed_kubernetes_namespaces: role.namespaces.length === 0 && !role.hasNamespaceList ? null : role.namespaces,
  allowed_kubernetes_namespace_selector: role.namespaceSelector,
  token_default_ttl: role.defaultTtlSeconds,
  token_max_ttl: role.maxTtlSeconds,
  token_default_audiences: role.audiences ?? null,
  service_account_name: role.serviceAccountName,
  kubernetes_role_name: role.kubernetesRoleName,
  kubernetes_role_type: role.roleType,
  generated_role_rules: role.rules,
  name_template: role.nameTemplate,
  extra_labels: role.labels ?? null,
  extra_annotations: role.annotations ?? null,
});

const NEW_ROLE: Role = {
  namespaces: [],
  namespaceSelector: '',
  defaultTtlSeconds: 0,
  maxTtlSeconds: 0,
  serviceAccountName: '',
  kubernetesRoleName: '',
  roleType: 'Role',
  rules: '',
  nameTemplate: '',
};

const settingsResponse = returns.settings(roleFields, ['name'], {
  name: schema.string('Name of the role.'),
});

export const rolePath = definePath('roles/:name', {
  fields: roleFields,
  help: { synopsis: 'Manages roles, which define the service accounts that tokens are generated for.' },
  exists: (_: Cluster, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Cluster, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: describe(name, role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async ({ mount }: Cluster, sent, { view }): Promise<undefined> => {
      const role = roleOf(sent, (await roles.get(view, sent.name)) ?? NEW_ROLE);
      check(role);
      // With several namespaces the role has other uses, and only a request for that one is rejected.
      const [namespace, ...others] = role.namespaces;
      if (namespace !== undefined && others.length === 0 && role.namespaceSelector === '')
        refuseAccountOf((await config.get(view))?.token ?? '', namespace, role.serviceAccountName);
      newObjectName(role.nameTemplate, { DisplayName: 'name', RoleName: sent.name }, mount);
      roles.put(view, sent.name, role);
    },
  },
  delete: {
    summary: 'Delete a role; its credentials remain until their leases expire',
    removes: (_: Cluster, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: (_: Cluster, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});

/** The former role, with the fields that were sent in place of its own. @throws RequestError */
function roleOf(sent: FieldValues<typeof roleFields>, before: Role): Role {
  return {
    namespaces: distinct(sent.allowed_kubernetes_namespaces?.map((name) => name.toLowerCase())) ?? before.namespaces,
    hasNamespaceList: sent.allowed_kubernetes_namespaces !== undefined || (before.hasNamespaceList ?? false),
    namespaceSelector: sent.allowed_kubernetes_namespace_selector ?? before.namespaceSelector,
    defaultTtlSeconds: sent.token_default_ttl ?? before.defaultTtlSeconds,
    maxTtlSeconds: sent.token_max_ttl ?? before.maxTtlSeconds,
    audiences: distinct(sent.token_default_audiences) ?? before.audiences,
    serviceAccountName: sent.service_account_name ?? before.serviceAccountName,
    kubernetesRoleName: sent.kubernetes_role_name ?? before.kubernetesRoleName,
    roleType: sent.kubernetes_role_type ? roleTypeOf(sent.kubernetes_role_type) : before.roleType,
    rules: sent.generated_role_rules ?? before.rules,
    nameTemplate: sent.name_template ?? before.nameTemplate,
    labels: sent.extra_labels ?? before.labels,
    annotations: sent.extra_annotations ?? before.annotations,
  };
}

const distinct = (texts: readonly string[] | undefined): readonly string[] | undefined =>
  texts && [...new Set(texts)].sort();

function roleTypeOf(text: string): RoleType {
  const found = ROLE_TYPES.find((type) => type.toLowerCase() === text.toLowerCase());
  if (found) return found;
  throw badRequest("kubernetes_role_type must be either 'Role' or 'ClusterRole'");
}

/** @throws RequestError */
function check(role: Role): void {
  const { defaultTtlSeconds, maxTtlSeconds } = role;
  if (role.namespaces.length === 0 && role.namespaceSelector === '')
    throw badRequest(
      'one (at least) of allowed_kubernetes_namespaces or allowed_kubernetes_namespace_selector must be set',
    );
  if ([role.serviceAccountName, role.kubernetesRoleName, role.rules].filter((text) => text !== '').length !== 1)
    throw badRequest(
      'one (and only one) of service_account_name, kubernetes_role_name or generated_role_rules must be set',
    );
  if (maxTtlSeconds > 0 && defaultTtlSeconds > maxTtlSeconds)
    throw badRequest(
      `token_default_ttl ${String(defaultTtlSeconds)}s cannot be greater than token_max_ttl ${String(maxTtlSeconds)}s`,
    );
  if (role.namespaceSelector !== '' && !parseSelector(role.namespaceSelector))
    throw badRequest(
      'failed to parse \'allowed_kubernetes_namespace_selector\' as k8s.io/api/meta/v1/LabelSelector object: expected {"matchLabels": {…}} with one label or more',
    );
  if (role.rules !== '' && !parseRules(role.rules))
    throw badRequest(
      'failed to parse \'generated_role_rules\' as k8s.io/api/rbac/v1/Policy object: expected {"rules": [{"verbs": […], …}]}',
    );
}
