# Resources whose state holds IDs that Vault has chosen.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "database_url" {
  type = string
}

provider "vault" {}

resource "vault_policy" "service" {
  name   = "service"
  policy = <<-EOT
    path "kv2/data/app" { capabilities = ["read"] }
    path "database/creds/app" { capabilities = ["read"] }
  EOT
}

resource "vault_token_auth_backend_role" "service" {
  role_name        = "service"
  allowed_policies = [vault_policy.service.name]
  token_period     = 3600
  orphan           = true
}

resource "vault_auth_backend" "machines" {
  type = "approle"
  path = "machines"
  tune {
    max_lease_ttl = "48h"
  }
}

resource "vault_approle_auth_backend_role" "batch" {
  backend        = vault_auth_backend.machines.path
  role_name      = "batch"
  token_policies = [vault_policy.service.name]
}

resource "vault_approle_auth_backend_role_secret_id" "batch" {
  backend   = vault_auth_backend.machines.path
  role_name = vault_approle_auth_backend_role.batch.role_name
}

resource "vault_identity_entity" "batch" {
  name     = "batch"
  metadata = { team = "payments" }
}

resource "vault_identity_entity_alias" "batch" {
  name           = vault_approle_auth_backend_role.batch.role_id
  mount_accessor = vault_auth_backend.machines.accessor
  canonical_id   = vault_identity_entity.batch.id
}

resource "vault_identity_group" "payments" {
  name              = "payments"
  policies          = [vault_policy.service.name]
  member_entity_ids = [vault_identity_entity.batch.id]
}

resource "vault_kv_secret_v2" "api" {
  mount     = "kv2"
  name      = "api"
  data_json = jsonencode({ key = "first" })
}

resource "vault_mount" "engine" {
  for_each = toset(["database", "pki", "transit"])
  path     = each.key
  type     = each.key
}

resource "vault_transit_secret_backend_key" "cards" {
  backend = vault_mount.engine["transit"].path
  name    = "cards"
}

resource "vault_pki_secret_backend_root_cert" "root" {
  backend     = vault_mount.engine["pki"].path
  type        = "internal"
  common_name = "Example root"
  key_type    = "ec"
  key_bits    = 256
}

resource "vault_pki_secret_backend_role" "web" {
  backend         = vault_mount.engine["pki"].path
  name            = "web"
  issuer_ref      = vault_pki_secret_backend_root_cert.root.issuer_id
  allowed_domains = ["example.com"]
}

resource "vault_database_secret_backend_connection" "ledger" {
  backend       = vault_mount.engine["database"].path
  name          = "ledger"
  allowed_roles = ["app"]
  postgresql {
    connection_url = var.database_url
    username       = "coffer"
    password       = "unchecked"
  }
}

resource "vault_database_secret_backend_role" "app" {
  backend             = vault_mount.engine["database"].path
  name                = "app"
  db_name             = vault_database_secret_backend_connection.ledger.name
  default_ttl         = 3600
  creation_statements = ["CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';"]
}
