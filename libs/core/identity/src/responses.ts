import { returns, schema } from '@coffer/sdk';

const namedShape = {
  id: schema.string('Its ID.'),
  name: schema.string('Its name.'),
};

const timesShape = {
  creation_time: schema.string('When it was created (RFC 3339).'),
  last_update_time: schema.string('When it last changed (RFC 3339).'),
};

const namespace_id = schema.string('ID of its namespace.');

const canonical_id = schema.string('ID of the entity or group that has the alias.');

const metadata = schema.keyValues('Its metadata.').nullable();

const groupType = schema.enum('An auth method determines the members of an external group.', ['internal', 'external']);

const scim_client_id = schema.string('The SCIM client that manages it.').optional();

const mountShape = {
  mount_accessor: schema.string('Accessor of the auth mount.'),
  mount_path: schema.string('Path of that mount.').optional(),
  mount_type: schema.string('Type of that mount.').optional(),
};

export const aliasSummaryShape = { ...namedShape, ...mountShape };

export const aliasInfoShape = {
  name: namedShape.name,
  canonical_id,
  ...mountShape,
  metadata,
  custom_metadata: schema.keyValues('Metadata set by an operator.').nullable(),
  local: schema.bool('Whether the mount is local.'),
};

export const groupAliasShape = {
  ...aliasSummaryShape,
  ...timesShape,
  canonical_id,
  metadata,
  merged_from_canonical_ids: schema.strings('Entities that had the alias before a merge.').nullable(),
};

export const aliasShape = { ...groupAliasShape, ...aliasInfoShape, namespace_id };

export const aliasResponse = returns.data({
  ...aliasShape,
  external_id: schema.string('ID of the subject at its issuer.'),
  issuer: schema.string('That issuer.'),
});

export const aliasesResponse = returns.keyInfo(aliasInfoShape);

export const savedAliasResponse = returns.data({ id: namedShape.id, canonical_id }, { optional: true });

const recordShape = {
  ...namedShape,
  ...timesShape,
  namespace_id,
  metadata,
  policies: schema.strings('Its policies.').nullable(),
  external_id: schema.string('Its ID in an external system.').optional(),
  scim_client_id,
};

const disabled = schema.bool('Whether the tokens of the entity are rejected.');

export const entityResponse = returns.data({
  ...recordShape,
  aliases: schema.array('Its aliases.', aliasShape),
  disabled,
  group_ids: schema.strings('All its groups.'),
  direct_group_ids: schema.strings('Groups that list it as a member.'),
  inherited_group_ids: schema.strings('Groups that it is in through subgroups.'),
  merged_entity_ids: schema.strings('Entities that were merged into it.').nullable(),
  duplicate_entity_ids: schema.strings('Other entities that have its address in another spelling.').optional(),
});

export const savedEntityResponse = returns.data(
  {
    id: schema.string('ID of the entity.'),
    name: schema.string('Name of a new entity.').optional(),
    aliases: schema.strings('Null for a new entity.').nullable().optional(),
  },
  { optional: true },
);

export const entityInfoShape = {
  name: namedShape.name,
  namespace_id: schema.string('Namespace of a member from an ancestor, which has no other details.').optional(),
  aliases: schema.array('Its aliases.', aliasSummaryShape).optional(),
  disabled: disabled.optional(),
};

export const entitiesResponse = returns.keyInfo(entityInfoShape);

export const groupResponse = returns.data({
  ...recordShape,
  type: groupType,
  alias: schema.union('Alias of an external group; empty for none.', [groupAliasShape, {}]),
  member_entity_ids: schema.strings('Its entities.').nullable(),
  member_group_ids: schema.strings('Its subgroups.').nullable(),
  parent_group_ids: schema.strings('Groups of which it is a subgroup.').nullable(),
  modify_index: schema.int('Increases with each change.'),
});

export const savedGroupResponse = returns.data(namedShape, { optional: true });

export const groupInfoShape = {
  name: namedShape.name,
  type: groupType.optional(),
  alias: schema.object('Alias of an external group.', aliasSummaryShape).optional(),
  namespace_id: entityInfoShape.namespace_id,
  num_member_entities: schema.int('Number of its entities.').optional(),
  num_parent_groups: schema.int('Number of its parent groups.').optional(),
};

export const groupsResponse = returns.keyInfo(groupInfoShape);
