# How people log in.
resource "vault_auth_backend" "userpass" {
  type = "userpass"
}

resource "vault_generic_endpoint" "break_glass" {
  path                 = "auth/${vault_auth_backend.userpass.path}/users/break-glass"
  ignore_absent_fields = true
  data_json            = jsonencode({ password = "in-the-safe", token_policies = var.revised ? [] : ["auditor"] })
}

resource "vault_ldap_auth_backend" "staff" {
  path              = "staff"
  description       = "The company directory"
  url               = replace(var.outside.ldap_url, "127.0.0.1", local.host)
  binddn            = var.outside.ldap_dn
  bindpass          = var.outside.ldap_password
  userdn            = "ou=people,dc=example,dc=com"
  userattr          = "cn"
  groupdn           = "ou=groups,dc=example,dc=com"
  groupattr         = "cn"
  username_as_alias = true
  max_page_size     = var.revised ? null : 500
  request_timeout   = var.revised ? 20 : 10
  token_policies    = var.revised ? null : ["auditor"]
  token_bound_cidrs = local.office_networks

  tune {
    listing_visibility = "unauth"
    default_lease_ttl  = "1h"
    max_lease_ttl      = "12h"
    token_type         = "default-service"
  }
}

resource "vault_ldap_auth_backend_group" "engineers" {
  backend   = vault_ldap_auth_backend.staff.path
  groupname = "engineers"
  policies  = local.team_policies
}

resource "vault_ldap_auth_backend_user" "ann" {
  backend  = vault_ldap_auth_backend.staff.path
  username = "ann"
  groups   = var.revised ? ["engineers"] : ["engineers", "on-call"]
  policies = local.team_policies
}

resource "vault_jwt_auth_backend" "sso" {
  type                          = "oidc"
  path                          = "sso"
  oidc_discovery_url            = var.outside.issuer_url
  oidc_client_id                = "coffer"
  oidc_client_secret_wo         = "client-secret"
  oidc_client_secret_wo_version = 1
  default_role                  = var.revised ? null : "employee"
  jwt_supported_algs            = var.revised ? ["RS256"] : ["RS256", "ES256"]
}

resource "vault_jwt_auth_backend_role" "employee" {
  backend               = vault_jwt_auth_backend.sso.path
  role_name             = "employee"
  role_type             = "oidc"
  user_claim            = "email"
  groups_claim          = var.revised ? null : "groups"
  oidc_scopes           = var.revised ? ["email"] : ["email", "groups"]
  claim_mappings        = var.revised ? { name = "name" } : { name = "name", department = "department" }
  max_age               = 600
  allowed_redirect_uris = concat(["https://coffer.example.com/ui/vault/auth/sso/oidc/callback"], var.revised ? [] : ["http://localhost:8250/oidc/callback"])
  token_policies        = local.team_policies
}

resource "vault_github_auth_backend" "contractors" {
  path            = "contractors"
  organization    = "example-bank"
  organization_id = 4711 # Without it the server asks GitHub.
  token_policies  = var.revised ? null : ["auditor"]
  token_ttl       = var.revised ? 900 : 1800
}

resource "vault_github_team" "platform" {
  backend  = vault_github_auth_backend.contractors.id
  team     = "platform"
  policies = local.team_policies
}

resource "vault_github_user" "bob" {
  backend  = vault_github_auth_backend.contractors.id
  user     = "bob"
  policies = local.team_policies
}

resource "vault_okta_auth_backend" "branches" {
  path            = "branches"
  org_name        = "example-bank"
  api_token       = "okta-token"
  bypass_okta_mfa = var.revised ? null : true
  token_policies  = var.revised ? null : ["auditor"]
  token_ttl       = 1800
}

resource "vault_okta_auth_backend_group" "tellers" {
  path       = vault_okta_auth_backend.branches.path
  group_name = "tellers"
  policies   = local.team_policies
}

resource "vault_okta_auth_backend_user" "carol" {
  path     = vault_okta_auth_backend.branches.path
  username = "carol"
  groups   = var.revised ? null : [vault_okta_auth_backend_group.tellers.group_name]
  policies = local.team_policies
}

# The provider has no resources for RADIUS and Kerberos.
resource "vault_auth_backend" "radius" {
  type = "radius"
}

resource "vault_generic_endpoint" "radius_user" {
  path                 = "auth/${vault_auth_backend.radius.path}/users/dave"
  ignore_absent_fields = true
  data_json            = jsonencode({ policies = sort(local.team_policies) })
}
