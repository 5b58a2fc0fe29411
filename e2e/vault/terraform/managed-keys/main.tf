# Only the PKCS#11 key signs. A cloud is not called before its key is used.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "pin" { type = string }
variable "google_credentials" { type = string }

# The provider cannot create keys of two types in one namespace in the same apply.
resource "vault_namespace" "cloud" {
  for_each = toset(["aws", "azure", "gcp"])
  path     = each.key
}

resource "vault_managed_keys" "hsm" {
  pkcs {
    name               = "ca"
    library            = "hsm"
    token_label        = "coffer"
    pin                = var.pin
    key_label          = "ca"
    key_id             = "0x01"
    mechanism          = "0x1041"
    curve              = "P256"
    force_rw_session   = "true"
    allow_generate_key = true
  }
}

resource "vault_managed_keys" "aws" {
  namespace = vault_namespace.cloud["aws"].path
  aws {
    name       = "aws"
    access_key = "id"
    secret_key = "secret"
    kms_key    = "alias/ca"
    key_type   = "RSA"
    key_bits   = "2048"
  }
}

resource "vault_managed_keys" "azure" {
  namespace = vault_namespace.cloud["azure"].path
  azure {
    name          = "azure"
    tenant_id     = "tenant"
    client_id     = "application"
    client_secret = "secret"
    vault_name    = "bank"
    key_name      = "ca"
    key_type      = "RSA-HSM"
    key_bits      = "2048"
  }
}

resource "vault_managed_keys" "gcp" {
  namespace = vault_namespace.cloud["gcp"].path
  gcp {
    name        = "google"
    credentials = var.google_credentials
    project     = "bank"
    region      = "global"
    key_ring    = "ring"
    crypto_key  = "ca"
    algorithm   = "ec_sign_p256_sha256"
  }
}

resource "vault_mount" "engine" {
  for_each             = toset(["pki", "ssh"])
  path                 = each.key
  type                 = each.key
  allowed_managed_keys = [one(vault_managed_keys.hsm.pkcs).name]
}

resource "vault_pki_secret_backend_root_cert" "root" {
  backend          = vault_mount.engine["pki"].path
  type             = "kms"
  common_name      = "Root"
  managed_key_name = "ca"
}

resource "vault_ssh_secret_backend_ca" "ca" {
  backend          = vault_mount.engine["ssh"].path
  managed_key_name = "ca"
}
