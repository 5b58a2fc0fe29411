terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

resource "vault_mount" "apps" {
  path    = "apps"
  type    = "kv"
  options = { version = "2" }
}

resource "vault_kv_secret_v2" "shop" {
  mount     = vault_mount.apps.path
  name      = "shop/db"
  data_json = jsonencode({ password = "first" })
}

resource "vault_mount" "transit" {
  path = "transit"
  type = "transit"
}

resource "vault_transit_secret_backend_key" "cards" {
  backend          = vault_mount.transit.path
  name             = "cards"
  deletion_allowed = true
}

resource "vault_policy" "shop" {
  name   = "shop"
  policy = "path \"apps/data/shop/*\" { capabilities = [\"read\"] }"
}

resource "vault_auth_backend" "approle" {
  type = "approle"
}

resource "vault_approle_auth_backend_role" "shop" {
  backend        = vault_auth_backend.approle.path
  role_name      = "shop"
  token_policies = [vault_policy.shop.name]
}
