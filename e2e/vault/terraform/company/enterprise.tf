# Features that Vault has in its Enterprise edition only.

# For the resources that the provider rejects unless the server's version ends in "+ent".
provider "vault" {
  alias                  = "enterprise"
  vault_version_override = "1.21.0+ent"
}

resource "vault_namespace" "retail" {
  path            = "retail"
  custom_metadata = { owner = var.revised ? "branches" : "retail", region = "north" }
}

resource "vault_namespace" "mortgages" {
  namespace = vault_namespace.retail.path
  path      = "mortgages"
}

resource "vault_mount" "mortgages" {
  namespace = vault_namespace.mortgages.path_fq
  path      = "kv"
  type      = "kv-v2"
}

resource "vault_kv_secret_v2" "mortgages" {
  namespace = vault_namespace.mortgages.path_fq
  mount     = vault_mount.mortgages.path
  name      = "rates"
  data_json = jsonencode({ fixed = var.revised ? "4.1" : "3.9" })
}

resource "vault_policy" "retail" {
  namespace = vault_namespace.retail.path_fq
  name      = "mortgages"
  policy    = "path \"mortgages/kv/*\" { capabilities = [\"read\"] }"
}

resource "vault_auth_backend" "retail" {
  namespace = vault_namespace.retail.path_fq
  type      = "approle"
}

resource "vault_identity_group" "retail" {
  namespace = vault_namespace.retail.path_fq
  name      = "advisers"
  policies  = [vault_policy.retail.name]

  # Of the root namespace.
  member_entity_ids = [vault_identity_entity.person["ann"].id]
  member_group_ids  = concat([vault_identity_group.engineers.id], var.revised ? [] : [vault_identity_group.everyone.id])
}

data "vault_namespace" "retail" {
  path = vault_namespace.retail.path_fq
}

data "vault_namespaces" "all" {
  depends_on = [vault_namespace.mortgages]
}

resource "vault_quota_lease_count" "ledger" {
  name       = "ledger"
  path       = "${vault_mount.ledger.path}/"
  max_leases = var.revised ? 2000 : 1000
}

resource "vault_quota_rate_limit" "retail" {
  name           = "retail"
  path           = "${vault_namespace.retail.path_fq}/"
  rate           = 1000
  inheritable    = !var.revised
  group_by       = "entity_then_ip"
  secondary_rate = var.revised ? 800 : 500
}

resource "vault_generic_endpoint" "control_groups" {
  path      = "sys/config/control-group"
  data_json = jsonencode({ max_ttl = var.revised ? "7200" : "14400" })
}

resource "vault_policy" "four_eyes" {
  name   = "four-eyes"
  policy = <<-HCL
    path "apps/data/treasury/*" {
      capabilities = ["read"]
      control_group = {
        factor "approvers" {
          identity {
            group_names = ["${vault_identity_group.engineers.name}"]
            approvals   = 2
          }
        }
      }
    }
  HCL
}

resource "vault_raft_snapshot_agent_config" "local" {
  name             = "hourly"
  storage_type     = "local"
  path_prefix      = var.outside.snapshot_directory
  local_max_space  = 1073741824
  interval_seconds = 3600
  retain           = var.revised ? 48 : 24
}

resource "vault_raft_snapshot_agent_config" "s3" {
  name                          = "daily"
  storage_type                  = "aws-s3"
  path_prefix                   = "coffer/daily"
  file_prefix                   = var.revised ? null : "bank"
  interval_seconds              = 86400
  retain                        = 30
  aws_s3_bucket                 = "backups"
  aws_s3_region                 = "us-east-1"
  aws_s3_endpoint               = var.outside.aws_url
  aws_s3_disable_tls            = true
  aws_s3_force_path_style       = true
  aws_s3_server_side_encryption = true
  aws_access_key_id             = var.outside.aws_access_key
  aws_secret_access_key         = var.outside.aws_secret_key
}

resource "vault_mount" "devices" {
  provider                 = vault.enterprise
  path                     = "pki-devices"
  type                     = "pki"
  delegated_auth_accessors = [vault_auth_backend.cert.accessor, vault_auth_backend.userpass.accessor]
}

resource "vault_pki_secret_backend_root_cert" "devices" {
  backend     = vault_mount.devices.path
  type        = "internal"
  common_name = "Example Bank Device CA"
  key_type    = "ec"
  key_bits    = 256
  ttl         = "720h"
}

resource "vault_pki_secret_backend_role" "devices" {
  provider          = vault.enterprise
  backend           = vault_pki_secret_backend_root_cert.devices.backend
  name              = "devices"
  allowed_domains   = ["atm.example.com"]
  allow_subdomains  = true
  key_type          = "ec"
  key_bits          = 256
  no_store_metadata = false
  ttl               = 86400
}

resource "vault_pki_secret_backend_config_est" "devices" {
  provider             = vault.enterprise
  backend              = vault_mount.devices.path
  enabled              = true
  default_mount        = true
  default_path_policy  = "role:${vault_pki_secret_backend_role.devices.name}"
  label_to_path_policy = var.revised ? { atm = "role:devices" } : { atm = "role:devices", lab = "sign-verbatim" }

  authenticators {
    cert     = { accessor = vault_auth_backend.cert.accessor, cert_role = vault_cert_auth_backend_role.terminals.name }
    userpass = { accessor = vault_auth_backend.userpass.accessor }
  }
}

resource "vault_pki_secret_backend_cert" "atm" {
  provider      = vault.enterprise
  backend       = vault_mount.devices.path
  name          = vault_pki_secret_backend_role.devices.name
  common_name   = "york-1.atm.example.com"
  cert_metadata = base64encode("asset 1138")
}

data "vault_pki_secret_backend_cert_metadata" "atm" {
  provider = vault.enterprise
  path     = vault_mount.devices.path
  serial   = vault_pki_secret_backend_cert.atm.serial_number
}

data "vault_pki_secret_backend_config_est" "devices" {
  provider   = vault.enterprise
  backend    = vault_mount.devices.path
  depends_on = [vault_pki_secret_backend_config_est.devices]
}

resource "vault_transit_secret_backend_key" "post_quantum" {
  backend          = vault_mount.transit.path
  name             = "contracts"
  type             = "ml-dsa"
  parameter_set    = "65"
  deletion_allowed = true
}

resource "vault_auth_backend" "spiffe" {
  type = "spiffe"
}

resource "vault_spiffe_auth_backend_config" "mesh" {
  mount        = vault_auth_backend.spiffe.path
  trust_domain = "example.com"
  profile      = "static"
  bundle       = var.outside.spiffe_bundle
  audience     = var.revised ? ["coffer"] : ["coffer", "vault"]
}

resource "vault_spiffe_auth_backend_role" "billing" {
  mount                = vault_spiffe_auth_backend_config.mesh.mount
  name                 = "billing"
  workload_id_patterns = var.revised ? ["billing/*"] : ["billing/*", "invoices/+/api"]
  token_policies       = local.team_policies
  token_ttl            = 900
}

resource "vault_mount" "spiffe" {
  path = "spiffe"
  type = "spiffe"
}

resource "vault_spiffe_secret_backend_config" "mesh" {
  mount                 = vault_mount.spiffe.path
  trust_domain          = "example.com"
  jwt_issuer_url        = "https://coffer.example.com"
  jwt_signing_algorithm = "ES256"
  key_lifetime          = var.revised ? "48h" : "24h"
}

resource "vault_spiffe_secret_backend_role" "reports" {
  mount         = vault_spiffe_secret_backend_config.mesh.mount
  name          = "reports"
  template      = jsonencode({ sub = "spiffe://example.com/reports" })
  ttl           = var.revised ? "10m" : "5m"
  use_jti_claim = true
}

ephemeral "vault_spiffe_secret_backend_mintjwt" "reports" {
  mount      = vault_mount.spiffe.path
  mount_id   = vault_mount.spiffe.id
  name       = "reports"
  audience   = "ledger"
  depends_on = [vault_spiffe_secret_backend_role.reports]
}

resource "vault_kv_secret_v2" "svid" {
  mount                = vault_kv_secret_backend_v2.apps.mount
  name                 = "shared/svid"
  delete_all_versions  = true
  data_json_wo         = jsonencode({ token = ephemeral.vault_spiffe_secret_backend_mintjwt.reports.token })
  data_json_wo_version = 1
}

# The provider has no resources for SCIM.
resource "vault_generic_endpoint" "scim_client" {
  path                 = "identity/scim/client/hr"
  ignore_absent_fields = true
  data_json = jsonencode({
    access_grant_principal = vault_identity_entity.robot.id
    alias_mount_accessor   = vault_jwt_auth_backend.sso.accessor
  })
}
