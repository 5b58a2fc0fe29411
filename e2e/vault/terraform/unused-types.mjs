/** The provider's types that the company's configuration leaves out, by reason. Patterns match names without `vault_`. */
export const UNUSED_TYPES = [
  {
    reason: 'Coffer does not have the secrets engine or auth method',
    types:
      /^(?:data\.|ephemeral\.)?(ad|alicloud|azure|cf|gcp|keymgmt|kmip|mongodbatlas|oci|os|pki_external_ca|saml|scep|terraform|transform)_/,
  },
  { reason: 'they need a plugin binary: plugins.test.mjs applies them', types: /^plugin(_pinned_version)?$/ },
  { reason: 'Coffer runs no plugin in a container', types: /^(plugin_runtime|data\.plugin_runtimes)$/ },
  { reason: 'it needs a Nomad server; nomad.test.mjs reads the same path', types: /^data\.nomad_access_token$/ },
  { reason: "Coffer has login MFA, not Vault Enterprise's step-up MFA", types: /^mfa_/ },
  {
    reason: 'Coffer does not have the feature of Vault Enterprise',
    types:
      /^(config_ui_custom_message|[er]gp_policy|managed_keys|rotation_policy|secrets_sync_\w+|data\.transit_cmac|(data\.)?pki_secret_backend_config_(cmpv2|scep))$/,
  },
  {
    reason: 'the provider checks the credentials at the real AWS; the ephemeral resource reads the same path',
    types: /^data\.aws_access_credentials$/,
  },
];
