# One mount of each type name.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "secret" { type = set(string) }
variable "auth" { type = set(string) }

resource "vault_mount" "each" {
  for_each = var.secret
  path     = each.key
  type     = each.key
}

resource "vault_auth_backend" "each" {
  for_each = var.auth
  path     = each.key
  type     = each.key
}
