/** How the provider imports the company's resources. */

/** The provider has no importer for these types. */
const NO_IMPORTER = new Set([
  'approle_auth_backend_login',
  'approle_auth_backend_role_secret_id',
  'audit_request_header',
  'aws_auth_backend_login',
  'aws_auth_backend_role_tag',
  'cert_auth_backend_role',
  'identity_entity_policies',
  'identity_group_member_entity_ids',
  'identity_group_member_group_ids',
  'identity_group_policies',
  'identity_oidc',
  'identity_oidc_assignment',
  'identity_oidc_client',
  'identity_oidc_key_allowed_client_id',
  'identity_oidc_provider',
  'okta_auth_backend_user',
  'pki_secret_backend_acme_eab',
  'pki_secret_backend_cert',
  'pki_secret_backend_config_ca',
  'pki_secret_backend_intermediate_cert_request',
  'pki_secret_backend_intermediate_set_signed',
  'pki_secret_backend_root_cert',
  'pki_secret_backend_root_sign_intermediate',
  'pki_secret_backend_sign',
  'transit_secret_cache_config',
]);

/** The importers of these types leave out or misread required attributes, so that Terraform would replace the resource. */
const INCOMPLETE_IMPORTER = new Set([
  'ldap_secret_backend_dynamic_role',
  'ldap_secret_backend_library_set',
  'ldap_secret_backend_static_role',
  'mfa_okta',
  'mfa_pingid',
  'pki_secret_backend_crl_config',
  'pki_secret_backend_key',
  'ssh_secret_backend_ca',
  'token',
]);

/** Import IDs other than the attribute `id`. */
const IDS = {
  namespace: ({ path }) => path,
  password_policy: ({ name }) => name,
  quota_config: () => 'sys/quotas/config',
  sys_config_cors: () => 'sys/config/cors',
  spiffe_auth_backend_config: ({ mount }) => `auth/${mount}/config`,
  spiffe_auth_backend_role: ({ mount, name }) => `auth/${mount}/role/${name}`,
  spiffe_secret_backend_config: ({ mount }) => `${mount}/config`,
  spiffe_secret_backend_role: ({ mount, name }) => `${mount}/role/${name}`,
};

/** Credentials, which no read returns. */
const WRITE_ONLY =
  /(^|\.)(api_token|bindpass|client_secret|integration_key|password|(aws_)?secret_(access_)?key|service_account_jwt|settings_file_base64|token|token_reviewer_jwt|\w+_wo_version)$/;

/** Switches of the provider itself, which it does not store in the server or does not read back. */
const PROVIDER_ONLY =
  /(^|\.)(bootstrap|delete_all_versions|disable_(delete|read|remount)|engine_count|external_(policies|member_\w+)|ignore_absent_fields|verify_connection)$/;

/** What else the provider does not read on import. */
const NOT_READ = {
  vault_generic_endpoint: ['data_json'],
  vault_kv_secret_v2: ['data_json'],
  vault_mfa_duo: ['name'],
  vault_transit_secret_backend_key: ['key_size', 'parameter_set'],
  vault_rabbitmq_secret_backend: ['connection_uri', 'password_policy', 'username'],
};

/** Whether an import restores the attribute of the resource. What it leaves out, it leaves out with Vault too. */
export const isImported = (address, attribute) =>
  !WRITE_ONLY.test(attribute) &&
  !PROVIDER_ONLY.test(attribute) &&
  !NOT_READ[address.split('.')[0]]?.includes(attribute);

/**
 * Splits a state into `import` blocks and the resources that must stay in it. Those in a namespace stay too: the provider
 * imports from one namespace per run.
 *
 * @returns {{blocks: {to: string, id: string}[], rest: object}}
 */
export function splitForImport(state) {
  const [blocks, resources] = [[], []];
  for (const resource of state.resources.filter(({ mode }) => mode === 'managed')) {
    const type = resource.type.slice('vault_'.length);
    if (NO_IMPORTER.has(type) || INCOMPLETE_IMPORTER.has(type) || resource.instances[0].attributes.namespace)
      resources.push(resource);
    else
      for (const { index_key: key, attributes } of resource.instances) {
        const to = `${resource.type}.${resource.name}${key === undefined ? '' : `["${key}"]`}`;
        blocks.push({ to, id: IDS[type]?.(attributes) ?? attributes.id });
      }
  }
  return { blocks, rest: { ...state, resources } };
}
