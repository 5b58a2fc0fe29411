# Logins from Azure and Google Cloud. No resource makes the server connect to either.
resource "vault_auth_backend" "azure" {
  type = "azure"
}

resource "vault_azure_auth_backend_config" "tenant" {
  backend       = vault_auth_backend.azure.path
  tenant_id     = "11111111-2222-3333-4444-555555555555"
  client_id     = "66666666-7777-8888-9999-000000000000"
  client_secret = "client-secret"
  resource      = var.revised ? "https://coffer.example.com" : "https://vault.example.com"
}

resource "vault_azure_auth_backend_role" "reports" {
  backend               = vault_azure_auth_backend_config.tenant.backend
  role                  = "reports"
  bound_group_ids       = ["aaaaaaaa-2222-3333-4444-555555555555"]
  bound_resource_groups = var.revised ? ["reports"] : ["archive", "reports"]
  token_policies        = local.team_policies
}

resource "vault_gcp_auth_backend" "google" {
  description = var.revised ? "Analytics" : "Data warehouse"
}

resource "vault_gcp_auth_backend_role" "analytics" {
  backend                = vault_gcp_auth_backend.google.path
  role                   = "analytics"
  type                   = "iam"
  bound_service_accounts = ["analytics@example.iam.gserviceaccount.com"]
  token_policies         = local.team_policies
}

data "vault_gcp_auth_backend_role" "analytics" {
  role_name  = "analytics"
  depends_on = [vault_gcp_auth_backend_role.analytics]
}
