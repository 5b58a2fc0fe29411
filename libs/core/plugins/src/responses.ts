import { returns, schema } from '@coffer/sdk';
import { PLUGIN_KINDS } from './catalog.ts';

export const pinShape = {
  name: schema.string('Name of the plugin.'),
  type: schema.enum('Its type.', PLUGIN_KINDS),
  version: schema.string('Its version; empty for none.'),
};

export const listedShape = {
  ...pinShape,
  builtin: schema.bool('Whether it is built in.'),
  sha256: schema.string("SHA-256 of an external plugin's executable.").optional(),
  deprecation_status: schema.string('`supported` for a built-in plugin.').optional(),
};

export const catalogResponse = returns.data({
  auth: schema.strings('Names of auth methods.'),
  database: schema.strings('Names of database plugins.'),
  secret: schema.strings('Names of secrets engines.'),
  detailed: schema.array('Every version of every plugin.', listedShape),
});

export const pluginResponse = returns.data({
  name: pinShape.name,
  version: pinShape.version,
  builtin: listedShape.builtin,
  sha256: listedShape.sha256,
  deprecation_status: listedShape.deprecation_status,
  command: schema.string('Its executable; empty outside the root namespace.'),
  args: schema.strings('Arguments of the executable.').nullable(),
  allowed_namespaces: schema.strings('Namespaces that may use it.').optional(),
  declarative: schema.bool('Always false.').optional(),
  oci: schema.bool('Always false.').optional(),
});

export const pinsResponse = returns.data({
  pinned_versions: schema.array('The pinned versions.', pinShape),
});

export const reloadResponse = returns.data(
  {
    reload_id: schema.string('ID of the request.'),
  },
  { status: 202 },
);

const CHECK_STATUSES = ['ok', 'failed', 'unknown'] as const;

export const checkResponse = returns.data({
  type: schema.enum('Type of the plugin.', [...PLUGIN_KINDS, 'unknown']),
  version: pinShape.version,
  status: schema.enum('The worst status of any node.', CHECK_STATUSES),
  registered: schema.bool('Whether the catalog has this version.'),
  changed_fields: schema.strings('Fields in which the proposal differs from that registration.'),
  nodes: schema.array('The nodes of this cluster.', {
    node_id: schema.string('ID of the node, or its cluster address if only that is known.'),
    status: schema.enum('Whether the plugin started; `unknown` if the node could not be asked.', CHECK_STATUSES),
    error: schema.string('The cause, unless the status is `ok`.'),
    problem: schema
      .enum('Set if the plugin directory, or the file in it, is at fault.', ['directory', 'file'])
      .optional(),
    missing_env: schema.strings("Names of the node's proxy, CA and cloud variables that `env` lacks."),
  }),
});
