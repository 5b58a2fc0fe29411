variable "fields" { type = any }
variable "revised" { default = false }

provider "vault" {}

provider "vault" {
  alias                  = "federation"
  vault_version_override = "2.0.0+ent"
}

locals {
  tags      = var.revised ? { team = "lending" } : { team = "payments", stage = "test" }
  addresses = [var.revised ? "127.0.0.0/24" : "127.0.0.1/32"]
}

resource "vault_secrets_sync_config" "all" {
  queue_capacity = var.revised ? 2000 : 1000
}

resource "vault_secrets_sync_aws_destination" "key" {
  name                   = "key"
  granularity            = "secret-path"
  access_key_id          = var.fields.aws-sm.access_key_id
  secret_access_key      = var.fields.aws-sm.secret_access_key
  region                 = "us-east-1"
  role_arn               = "arn:aws:iam::123456789012:role/sync"
  external_id            = var.revised ? "second" : "first"
  secret_name_template   = "{{ .SecretPath }}"
  custom_tags            = local.tags
  allowed_ipv4_addresses = local.addresses
  allowed_ipv6_addresses = ["::1/128"]
  allowed_ports          = var.fields.aws-sm.allowed_ports
}

resource "vault_secrets_sync_azure_destination" "key" {
  name                      = "key"
  key_vault_uri             = var.fields.azure-kv.key_vault_uri
  tenant_id                 = var.fields.azure-kv.tenant_id
  client_id                 = var.fields.azure-kv.client_id
  client_secret             = var.fields.azure-kv.client_secret
  cloud                     = "cloud"
  granularity               = "secret-path"
  custom_tags               = local.tags
  disable_strict_networking = !var.revised
  allowed_ipv4_addresses    = local.addresses
  allowed_ports             = var.fields.azure-kv.allowed_ports
}

resource "vault_secrets_sync_gcp_destination" "key" {
  name                   = "key"
  granularity            = "secret-path"
  credentials            = var.fields.gcp-sm.credentials
  project_id             = "mock-project"
  replication_locations  = ["us-west1", "us-east1"]
  locational_kms_keys    = { for each in ["us-west1", "us-east1"] : each => "projects/p/locations/${each}/keyRings/r/cryptoKeys/k" }
  custom_tags            = local.tags
  allowed_ipv4_addresses = local.addresses
  allowed_ports          = var.fields.gcp-sm.allowed_ports
}

resource "vault_secrets_sync_gcp_destination" "federated" {
  provider                           = vault.federation
  name                               = "federated"
  granularity                        = "secret-path"
  service_account_email              = var.fields.federated.service_account_email
  identity_token_audience_wo         = var.fields.federated.identity_token_audience
  identity_token_audience_wo_version = 1
  identity_token_ttl                 = var.revised ? 900 : 600
  global_kms_key                     = "projects/p/locations/global/keyRings/r/cryptoKeys/k"
  secret_name_template               = "federated-{{ .SecretPath }}"
  custom_tags                        = local.tags
  disable_strict_networking          = true
}

resource "vault_secrets_sync_github_apps" "sync" {
  name        = "sync"
  app_id      = var.fields.app.app_id
  private_key = var.fields.app.private_key
}

resource "vault_secrets_sync_gh_destination" "app" {
  name                   = "app"
  granularity            = "secret-key"
  app_name               = vault_secrets_sync_github_apps.sync.name
  installation_id        = 77
  repository_owner       = "acme"
  repository_name        = "app"
  allowed_ipv4_addresses = local.addresses
  allowed_ports          = var.fields.gh.allowed_ports
}

resource "vault_secrets_sync_gh_destination" "token" {
  name                   = "token"
  granularity            = "secret-key"
  access_token           = var.fields.gh.access_token
  secrets_location       = "repository"
  repository_owner       = "acme"
  repository_name        = "app"
  environment_name       = "prod/eu"
  allowed_ipv4_addresses = local.addresses
  allowed_ports          = var.fields.gh.allowed_ports
}

variable "associated" { default = true }

resource "vault_secrets_sync_association" "db" {
  for_each = { for key, destination in {
    aws       = vault_secrets_sync_aws_destination.key
    azure     = vault_secrets_sync_azure_destination.key
    google    = vault_secrets_sync_gcp_destination.key
    federated = vault_secrets_sync_gcp_destination.federated
    app       = vault_secrets_sync_gh_destination.app
    token     = vault_secrets_sync_gh_destination.token
  } : key => { name = destination.name, type = destination.type } if var.associated }
  name        = each.value.name
  type        = each.value.type
  mount       = "secret"
  secret_name = "shop/db"
}
