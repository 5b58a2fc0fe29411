terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

provider "vault" {
  vault_version_override = "1.21.0+ent"
}

variable "ttl" { type = number }

resource "vault_auth_backend" "scep" {
  type = "scep"
}

resource "vault_scep_auth_backend_role" "devices" {
  backend        = vault_auth_backend.scep.path
  name           = "devices"
  auth_type      = "static-challenge"
  challenge      = "factory secret"
  token_policies = ["scep"]
  token_ttl      = var.ttl
}

resource "vault_mount" "pki" {
  path                     = "pki"
  type                     = "pki"
  delegated_auth_accessors = [vault_auth_backend.scep.accessor]
}

resource "vault_pki_secret_backend_config_scep" "devices" {
  backend                     = vault_mount.pki.path
  enabled                     = true
  default_path_policy         = "sign-verbatim"
  restrict_ca_chain_to_issuer = var.ttl > 60
  authenticators {
    scep = {
      accessor  = vault_auth_backend.scep.accessor
      scep_role = vault_scep_auth_backend_role.devices.name
    }
  }
}

data "vault_pki_secret_backend_config_scep" "devices" {
  backend = vault_pki_secret_backend_config_scep.devices.backend
}
