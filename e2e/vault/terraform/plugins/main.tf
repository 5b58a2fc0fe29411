terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "sha256" { type = string }
variable "pinned" { type = string }

resource "vault_plugin" "managed" {
  for_each = toset(["v1.0.0", "v2.0.0"])
  type     = "secret"
  name     = "managed"
  version  = each.key
  command  = "secrets"
  sha256   = var.sha256
  args     = ["-version=${each.key}"]
  env      = ["COLOR=green"]
}

resource "vault_plugin_pinned_version" "managed" {
  type    = "secret"
  name    = "managed"
  version = vault_plugin.managed[var.pinned].version
}

resource "vault_mount" "managed" {
  path = "managed"
  type = vault_plugin_pinned_version.managed.name
}
