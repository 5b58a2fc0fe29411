/*
 * The attributes and blocks that each resource of Terraform's Vault provider 5.9 takes. The test of the export
 * compares them with the provider's schema. Those that it takes but does not import are left out: `access_token`,
 * `allow_gce_inference`, `inheritable` and `verify_connection`. Resources that the export writes in full need no entry.
 */

const TOKEN = `
  alias_metadata token_bound_cidrs token_explicit_max_ttl token_max_ttl token_no_default_policy token_num_uses
  token_period token_policies token_ttl token_type`;

/** By the resource's type without `vault_`, and by `TYPE.BLOCK`. */
const NAMES: Readonly<Record<string, string>> = {
  approle_auth_backend_role: `
    bind_secret_id local_secret_ids role_id role_name secret_id_bound_cidrs secret_id_num_uses secret_id_ttl ${TOKEN}`,
  audit: 'description local options path type',
  aws_auth_backend_cert: 'aws_public_cert cert_name type',
  aws_auth_backend_config_identity: 'ec2_alias ec2_metadata iam_alias iam_metadata',
  aws_auth_backend_role: `
    allow_instance_migration auth_type bound_account_ids bound_ami_ids bound_ec2_instance_ids
    bound_iam_instance_profile_arns bound_iam_principal_arns bound_iam_role_arns bound_regions bound_subnet_ids
    bound_vpc_ids disallow_reauthentication inferred_aws_region inferred_entity_type resolve_aws_unique_ids role
    role_tag ${TOKEN}`,
  aws_auth_backend_sts_role: 'account_id external_id sts_role',
  aws_secret_backend_role: `
    credential_type default_sts_ttl external_id iam_groups iam_tags max_sts_ttl mfa_serial_number name
    permissions_boundary_arn policy_arns policy_document role_arns session_tags user_path`,
  aws_secret_backend_static_role: `
    assume_role_arn assume_role_session_name external_id name rotation_period username`,
  azure_auth_backend_role: `
    bound_group_ids bound_locations bound_resource_groups bound_scale_sets bound_service_principal_ids
    bound_subscription_ids role ${TOKEN}`,
  consul_secret_backend_role: `
    consul_namespace consul_policies consul_roles local max_ttl name node_identities partition policies
    service_identities ttl`,
  database_secret_backend_connection: `
    allowed_roles data disable_automated_rotation name password_policy plugin_name plugin_version
    root_rotation_statements rotation_period rotation_schedule rotation_window skip_static_role_import_rotation`,
  'database_secret_backend_connection.mysql': `
    auth_type connection_url max_connection_lifetime max_idle_connections max_open_connections password
    service_account_json tls_ca tls_certificate_key username username_template`,
  'database_secret_backend_connection.postgresql': `
    auth_type connection_url disable_escaping max_connection_lifetime max_idle_connections max_open_connections
    password password_authentication private_key self_managed service_account_json tls_ca tls_certificate username
    username_template`,
  database_secret_backend_role: `
    creation_statements credential_config credential_type db_name default_ttl max_ttl name renew_statements
    revocation_statements rollback_statements`,
  database_secret_backend_static_role: `
    credential_config credential_type db_name name rotation_period rotation_schedule rotation_statements
    rotation_window self_managed_password skip_import_rotation username`,
  gcp_auth_backend_role: `
    add_group_aliases bound_instance_groups bound_labels bound_projects bound_regions
    bound_service_accounts bound_zones max_jwt_exp role role_id type ${TOKEN}`,
  github_team: 'policies team',
  github_user: 'policies user',
  identity_entity: 'disabled external_policies metadata name policies',
  identity_entity_alias: 'canonical_id custom_metadata mount_accessor name',
  identity_group: `
    external_member_entity_ids external_member_group_ids external_policies member_entity_ids member_group_ids metadata
    name policies type`,
  identity_group_alias: 'canonical_id mount_accessor name',
  identity_mfa_login_enforcement: `
    auth_method_accessors auth_method_types identity_entity_ids identity_group_ids mfa_method_ids name`,
  identity_mfa_totp: 'algorithm digits issuer key_size max_validation_attempts period qr_size skew',
  identity_oidc_key: 'algorithm allowed_client_ids name rotation_period verification_ttl',
  identity_oidc_role: 'client_id key name template ttl',
  identity_oidc_scope: 'description name template',
  jwt_auth_backend_role: `
    allowed_redirect_uris bound_audiences bound_claims bound_claims_type bound_subject claim_mappings
    clock_skew_leeway disable_bound_claims_parsing expiration_leeway groups_claim max_age not_before_leeway
    oidc_scopes role_name role_type user_claim user_claim_json_pointer verbose_oidc_logging ${TOKEN}`,
  kubernetes_auth_backend_config: `
    disable_iss_validation disable_local_ca_jwt issuer kubernetes_ca_cert kubernetes_host pem_keys token_reviewer_jwt
    use_annotations_as_alias_metadata`,
  kubernetes_auth_backend_role: `
    alias_name_source audience bound_service_account_names bound_service_account_namespace_selector
    bound_service_account_namespaces role_name ${TOKEN}`,
  kubernetes_secret_backend_role: `
    allowed_kubernetes_namespace_selector allowed_kubernetes_namespaces extra_annotations extra_labels
    generated_role_rules kubernetes_role_name kubernetes_role_type name name_template service_account_name
    token_default_audiences token_default_ttl token_max_ttl`,
  kv_secret_backend_v2: 'cas_required delete_version_after max_versions',
  ldap_auth_backend_group: 'groupname policies',
  ldap_auth_backend_user: 'groups policies username',
  mount: `
    allowed_managed_keys allowed_response_headers audit_non_hmac_request_keys audit_non_hmac_response_keys
    default_lease_ttl_seconds delegated_auth_accessors description external_entropy_access force_no_cache
    identity_token_key listing_visibility local max_lease_ttl_seconds options passthrough_request_headers path
    plugin_version seal_wrap type`,
  namespace: 'custom_metadata path path_fq',
  nomad_secret_role: 'global policies role type',
  okta_auth_backend_group: 'group_name path policies',
  password_policy: 'entropy_source name policy',
  pki_secret_backend_config_acme: `
    allow_role_ext_key_usage allowed_issuers allowed_roles challenge_excluded_ip_ranges challenge_permitted_ip_ranges
    default_directory_policy dns_resolver eab_policy enabled max_ttl`,
  pki_secret_backend_config_cluster: 'aia_path path',
  pki_secret_backend_config_est: `
    audit_fields authenticators default_mount default_path_policy enable_sentinel_parsing enabled label_to_path_policy`,
  pki_secret_backend_config_issuers: 'default default_follows_latest_issuer',
  pki_secret_backend_config_scep: `
    allowed_digest_algorithms allowed_encryption_algorithms authenticators default_path_policy enabled
    external_validation log_level restrict_ca_chain_to_issuer`,
  pki_secret_backend_config_urls: 'crl_distribution_points enable_templating issuing_certificates ocsp_servers',
  pki_secret_backend_issuer: `
    crl_distribution_points disable_critical_extension_checks disable_name_checks disable_name_constraint_checks
    disable_path_length_checks enable_aia_url_templating issuer_name issuer_ref issuing_certificates
    leaf_not_after_behavior manual_chain ocsp_servers revocation_signature_algorithm usage`,
  pki_secret_backend_role: `
    allow_any_name allow_bare_domains allow_glob_domains allow_ip_sans allow_localhost allow_subdomains
    allow_wildcard_certificates allowed_domains allowed_domains_template allowed_other_sans allowed_serial_numbers
    allowed_uri_sans allowed_uri_sans_template allowed_user_ids basic_constraints_valid_for_non_ca client_flag
    cn_validations code_signing_flag country email_protection_flag enforce_hostnames ext_key_usage ext_key_usage_oids
    generate_lease issuer_ref key_bits key_type key_usage locality max_ttl name no_store no_store_metadata not_after
    not_before_duration organization ou policy_identifier policy_identifiers postal_code province require_cn
    serial_number_source server_flag signature_bits street_address ttl use_csr_common_name use_csr_sans use_pss`,
  plugin_runtime: 'cgroup_parent cpu_nanos memory_bytes name oci_runtime rootless type',
  policy: 'name policy',
  quota_config: `
    absolute_rate_limit_exempt_paths enable_rate_limit_audit_logging enable_rate_limit_response_headers
    rate_limit_exempt_paths`,
  quota_lease_count: 'max_leases name path role',
  quota_rate_limit: 'block_interval group_by interval name path rate role secondary_rate',
  rabbitmq_secret_backend_role: 'name tags vhost vhost_topic',
  raft_autopilot: `
    cleanup_dead_servers dead_server_last_contact_threshold disable_upgrade_migration last_contact_threshold
    max_trailing_logs min_quorum server_stabilization_time`,
  secrets_sync_config: 'disabled queue_capacity',
  secrets_sync_gh_destination: `
    allowed_ipv4_addresses allowed_ipv6_addresses allowed_ports app_name disable_strict_networking
    environment_name granularity installation_id name repository_name repository_owner secret_name_template
    secrets_location`,
  spiffe_auth_backend_role: `display_name name workload_id_patterns ${TOKEN}`,
  spiffe_secret_backend_config: `
    bundle_refresh_hint jwt_issuer_url jwt_oidc_compatibility_mode jwt_signing_algorithm key_lifetime trust_domain`,
  spiffe_secret_backend_role: 'name template ttl use_jti_claim',
  ssh_secret_backend_role: `
    algorithm_signer allow_bare_domains allow_empty_principals allow_host_certificates allow_subdomains
    allow_user_certificates allow_user_key_ids allowed_critical_options allowed_domains allowed_domains_template
    allowed_extensions allowed_user_key_config allowed_users allowed_users_template cidr_list default_critical_options
    default_extensions default_extensions_template default_user default_user_template exclude_cidr_list key_id_format
    key_type max_ttl name not_before_duration port ttl`,
  sys_config_cors: 'allowed_headers allowed_origins',
  transit_secret_backend_key: `
    allow_plaintext_backup auto_rotate_period context convergent_encryption deletion_allowed derived exportable
    hybrid_key_type_ec hybrid_key_type_pqc key_size managed_key_id managed_key_name min_decryption_version
    min_encryption_version name parameter_set type`,
};

export const TERRAFORM_ATTRIBUTES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(NAMES).map(([type, names]) => [type, names.match(/\w+/g) ?? []]),
);
