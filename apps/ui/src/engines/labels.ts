/** For API names that do not read well word by word. */
const LABELS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    binddn: 'Bind DN',
    bindpass: 'Bind password',
    bound_service_account_names: 'Service accounts',
    bound_service_account_namespaces: 'Kubernetes namespaces',
    certificate: 'CA certificate',
    client_flag: 'Client authentication',
    db_name: 'Connection',
    disable_local_ca_jwt: "Ignore the pod's CA and token",
    discoverdn: 'Discover DN',
    enable_samaccountname_login: 'Allow sAMAccountName login',
    groupattr: 'Group attribute',
    groupdn: 'Group base DN',
    groupfilter: 'Group filter',
    issuer_ref: 'Issuer',
    issuing_certificates: 'Issuing certificate URLs',
    jwt_supported_algs: 'Signing algorithms',
    jwt_validation_pubkeys: 'Public keys',
    kubernetes_ca_cert: 'CA certificate',
    kubernetes_host: 'API server URL',
    oidc_client_id: 'Client ID',
    oidc_client_secret: 'Client secret',
    oidc_discovery_ca_pem: 'CA certificate',
    oidc_discovery_url: 'Issuer URL',
    path_prefix: 'Folder or key prefix',
    plugin_name: 'Database plugin',
    retain: 'Snapshots to keep',
    secret_id_num_uses: 'Secret ID use limit',
    server_flag: 'Server authentication',
    starttls: 'StartTLS',
    token_no_default_policy: 'Omit the default policy',
    token_num_uses: 'Token use limit',
    upndomain: 'UPN domain',
    userattr: 'User attribute',
    userdn: 'User base DN',
    userfilter: 'User filter',
  }),
);

const ACRONYM =
  /\b(ami|api|arn|aws|ca|cidr|cn|crl|csr|dns|dn|ec2|gce|hmac|iam|id|ip|json|jwks|jwt|ldif|mfa|nas|ocsp|oid|oidc|ou|pem|pss|s3|san|sts|tls|ttl|uri|url|vpc)(s?)\b/g;

/** `token_bound_cidrs` becomes `Token bound CIDRs`. */
export function labelOf(name: string): string {
  const words = name
    .replaceAll('_', ' ')
    .replaceAll(ACRONYM, (_, acronym: string, plural: string) => acronym.toUpperCase() + plural);
  return LABELS.get(name) ?? words.charAt(0).toUpperCase() + words.slice(1);
}
