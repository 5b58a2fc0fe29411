import type { Settings, Stanza } from './stanza.ts';

const SEAL: Settings = {
  name: ['string', 'Tells seals of one type apart, and must never change. Unset: the type.'],
  priority: ['int', 'With several seals, the lowest is tried first.', '1'],
  disabled: ['bool', 'Marks the seal that a migration leaves.', 'false'],
};

const AWSKMS: Settings = {
  kms_key_id: ['string', 'ID, ARN or alias of the key. Required. `VAULT_AWSKMS_SEAL_KEY_ID` overrides it.'],
  region: ['string', "AWS region. Unset: `AWS_REGION`, `AWS_DEFAULT_REGION`, or the region in the key's ARN."],
  endpoint: ['string', 'Alternative KMS endpoint. `AWS_KMS_ENDPOINT` overrides it.'],
  access_key: ['string', 'Access key ID. Unset: the default credential chain of the AWS SDK.'],
  secret_key: ['string', 'Secret access key.'],
  session_token: ['string', 'Session token of temporary credentials.'],
  shared_creds_filename: ['string', 'Shared credentials file.'],
  shared_creds_profile: ['string', 'Profile in that file.'],
  role_arn: ['string', 'Role to assume.'],
  role_session_name: ['string', 'Session name of the assumed role.'],
  web_identity_token_file: ['string', 'File with a web identity token for that role.'],
};

const AZURE: Settings = {
  vault_name: ['string', 'Name of the Key Vault. Required. `VAULT_AZUREKEYVAULT_VAULT_NAME` overrides it.'],
  key_name: ['string', 'Name of an RSA key. Required. `VAULT_AZUREKEYVAULT_KEY_NAME` overrides it.'],
  tenant_id: ['string', 'Tenant ID. `AZURE_TENANT_ID` overrides it.'],
  client_id: ['string', 'Client ID. `AZURE_CLIENT_ID` overrides it.'],
  client_secret: ['string', 'Client secret. `AZURE_CLIENT_SECRET` overrides it. Unset: workload or managed identity.'],
  environment: ['string', 'Or `AZUREUSGOVERNMENTCLOUD` or `AZURECHINACLOUD`.', 'AZUREPUBLICCLOUD'],
  resource: ['string', 'DNS suffix of the service: `managedhsm.azure.net` for a managed HSM.'],
  endpoint: ['string', 'URL of the Key Vault, if it does not follow from its name.'],
};

const GCP: Settings = {
  project: ['string', 'Project ID. Required. `GOOGLE_PROJECT` overrides it.'],
  region: ['string', 'Location of the key ring. Required. `GOOGLE_REGION` overrides it.'],
  key_ring: ['string', 'Key ring. Required. `VAULT_GCPCKMS_SEAL_KEY_RING` overrides it.'],
  crypto_key: ['string', 'Key. Required. `VAULT_GCPCKMS_SEAL_CRYPTO_KEY` overrides it.'],
  credentials: ['string', 'Credentials file. Unset: the service account of the machine or pod.'],
  endpoint: ['string', 'Alternative endpoint, such as one of Private Service Connect.'],
};

const HIDE_NODE_SYMBOLS: Settings[string] = [
  'bool',
  "On Linux, makes the library use its own OpenSSL instead of Node's, by patching its process's symbol table.",
  'true',
];

const PKCS11: Settings = {
  lib: ['string', 'Path of the PKCS#11 library. Required.'],
  token_label: ['string', 'Label of the token. Set this or `slot`.'],
  slot: ['string', 'Slot number.'],
  pin: ['string', 'User PIN.'],
  key_label: ['string', 'Label of the key. Set this or `key_id`.'],
  key_id: ['string', 'ID of the key, in hex.'],
  mechanism: ['string', 'AES-GCM or RSA-OAEP, by PKCS#11 name or number. Unset: chosen by the key type.'],
  rsa_oaep_hash: ['string', 'Hash function of RSA-OAEP.', 'sha256'],
  rsa_encrypt_local: ['bool', '`false` is the same as `disable_software_encryption = true`.', 'true'],
  disable_software_encryption: ['bool', 'Encrypts in the HSM, instead of locally with an RSA public key.', 'false'],
  force_rw_session: ['bool', 'Opens read-write sessions, which some HSMs require.', 'false'],
  allow_final_pin_attempt: [
    'bool',
    'Logs in even if a wrong PIN would lock the token. For tokens with a single attempt.',
    'false',
  ],
  hide_node_symbols: HIDE_NODE_SYMBOLS,
};

const TRANSIT: Settings = {
  address: ['string', 'URL of the server with the transit engine. If unset, `VAULT_ADDR` applies.'],
  token: ['string', 'Token that may encrypt and decrypt. If unset, `VAULT_TOKEN` applies.'],
  key_name: ['string', 'Name of the key. Required. `VAULT_TRANSIT_SEAL_KEY_NAME` overrides it.'],
  mount_path: ['string', 'Mount path of the engine. Required. `VAULT_TRANSIT_SEAL_MOUNT_PATH` overrides it.'],
  namespace: ['string', 'Namespace of the mount. `VAULT_NAMESPACE` overrides it.'],
  disable_renewal: ['bool', 'Does not renew the token.', 'false'],
  tls_ca_cert: ['string', "PEM file of the server's CA."],
  tls_client_cert: ['string', 'PEM file of the client certificate.'],
  tls_client_key: ['string', 'PEM file of its private key.'],
  tls_server_name: ['string', "Name expected in the server's certificate."],
  tls_skip_verify: ['bool', "Does not verify the server's certificate.", 'false'],
};

const STATIC: Settings = {
  current_key: ['string', '32 bytes in hex or base64, `file://PATH` or `env://NAME`. Required.'],
  current_key_id: ['string', 'Permanent name of that key. Required.'],
  previous_key: ['string', 'The key before a rotation.'],
  previous_key_id: ['string', 'Its name.'],
};

const ENTROPY: Settings = {
  mode: ['string', 'Must be `augmentation`.'],
  seal_name: ['string', 'Seal that supplies the bytes. Unset: the first that responds.'],
};

const KMS_LIBRARY: Settings = {
  name: ['string', 'What managed keys give as `library`. Case-insensitive.'],
  library: ['string', 'Path of the PKCS#11 library.'],
  hide_node_symbols: HIDE_NODE_SYMBOLS,
};

/** Auto-unseal. `@coffer/seals` reads the settings of each type. */
export const SEAL_STANZAS: readonly Stanza[] = [
  { name: 'seal', help: 'Settings of every seal type.', settings: SEAL },
  { name: 'seal "awskms"', settings: AWSKMS },
  { name: 'seal "azurekeyvault"', settings: AZURE },
  { name: 'seal "gcpckms"', settings: GCP },
  {
    name: 'seal "pkcs11"',
    help: '`VAULT_HSM_` and the name in capitals, such as `VAULT_HSM_PIN`, overrides each setting.',
    settings: PKCS11,
    notInEffect: { generate_key: 'bool', hmac_key_label: 'text' },
  },
  { name: 'seal "transit"', settings: TRANSIT },
  { name: 'seal "static"', settings: STATIC },
  { name: 'entropy "seal"', settings: ENTROPY },
  { name: 'kms_library "pkcs11"', settings: KMS_LIBRARY },
];
