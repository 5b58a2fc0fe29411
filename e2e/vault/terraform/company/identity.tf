resource "vault_identity_entity" "person" {
  for_each = toset(["ann", "bob", "carol"])
  name     = each.key
  policies = var.revised ? null : ["auditor"]
  metadata = var.revised ? { site = "Leeds" } : { site = "York", floor = "3" }
  disabled = var.revised && each.key == "carol"
}

resource "vault_identity_entity_alias" "directory" {
  for_each        = vault_identity_entity.person
  name            = each.key
  canonical_id    = each.value.id
  mount_accessor  = vault_ldap_auth_backend.staff.accessor
  custom_metadata = var.revised ? null : { source = "hr" }
}

resource "vault_identity_entity" "robot" {
  name              = "robot"
  external_policies = true
}

resource "vault_identity_entity_policies" "robot" {
  entity_id = vault_identity_entity.robot.id
  policies  = local.team_policies
}

resource "vault_identity_group" "team" {
  for_each          = local.teams
  name              = each.key
  policies          = var.revised ? null : [vault_policy.team[each.key].name]
  metadata          = var.revised ? null : { cost_centre = each.key }
  member_entity_ids = [for name in var.revised ? ["ann"] : ["ann", "bob"] : vault_identity_entity.person[name].id]
}

resource "vault_identity_group" "engineers" {
  name     = "engineers"
  type     = "external"
  policies = local.team_policies
}

resource "vault_identity_group_alias" "engineers" {
  name           = var.revised ? "engineering" : "engineers"
  canonical_id   = vault_identity_group.engineers.id
  mount_accessor = vault_ldap_auth_backend.staff.accessor
}

resource "vault_identity_group" "everyone" {
  name                       = "everyone"
  external_policies          = true
  external_member_entity_ids = true
  external_member_group_ids  = true
}

resource "vault_identity_group_policies" "everyone" {
  group_id  = vault_identity_group.everyone.id
  policies  = local.team_policies
  exclusive = false
}

resource "vault_identity_group_member_entity_ids" "everyone" {
  group_id          = vault_identity_group.everyone.id
  member_entity_ids = var.revised ? null : [vault_identity_entity.robot.id]
}

resource "vault_identity_group_member_group_ids" "everyone" {
  group_id         = vault_identity_group.everyone.id
  member_group_ids = [for name in var.revised ? ["payments"] : ["payments", "lending"] : vault_identity_group.team[name].id]
}

resource "vault_identity_mfa_totp" "authenticator" {
  issuer                  = "Example Bank"
  algorithm               = "SHA256"
  digits                  = var.revised ? 8 : 6
  period                  = 30
  max_validation_attempts = 3
}

resource "vault_identity_mfa_duo" "push" {
  api_hostname    = "127.0.0.1:1"
  integration_key = "DIEXAMPLE"
  secret_key      = "duo-secret-key"
  use_passcode    = var.revised
  username_format = "{{identity.entity.name}}@example.com"
}

resource "vault_identity_mfa_okta" "verify" {
  org_name  = "127"
  base_url  = var.revised ? "0.0.1:2" : "0.0.1:1"
  api_token = "okta-api-token"
}

resource "vault_identity_mfa_pingid" "swipe" {
  settings_file_base64 = base64encode("use_base64_key=a2V5\nuse_signature=true\ntoken=t\nidp_url=https://127.0.0.1:1\norg_alias=bank\n")
}

resource "vault_mfa_totp" "phone" {
  name   = "phone"
  issuer = "Example Bank"
  period = 60
}

resource "vault_mfa_duo" "step_up" {
  name            = "step-up-duo"
  mount_accessor  = vault_okta_auth_backend.branches.accessor
  api_hostname    = "127.0.0.1:1"
  integration_key = "DIEXAMPLE"
  secret_key      = "duo-secret-key"
  push_info       = "from=Coffer"
  username_format = "{{alias.name}}@example.com"
}

resource "vault_mfa_okta" "step_up" {
  name           = "step-up-okta"
  mount_accessor = vault_okta_auth_backend.branches.accessor
  org_name       = "127"
  base_url       = "0.0.1:1"
  api_token      = "okta-api-token"
  primary_email  = true
}

resource "vault_mfa_pingid" "step_up" {
  name                 = "step-up-pingid"
  mount_accessor       = vault_okta_auth_backend.branches.accessor
  username_format      = "{{entity.name}}"
  settings_file_base64 = vault_identity_mfa_pingid.swipe.settings_file_base64
}

resource "vault_identity_mfa_login_enforcement" "staff" {
  name                  = "staff"
  mfa_method_ids        = [vault_identity_mfa_totp.authenticator.method_id, vault_identity_mfa_duo.push.method_id]
  auth_method_accessors = [vault_okta_auth_backend.branches.accessor]
  auth_method_types     = var.revised ? ["github"] : ["github", "radius"]
  identity_group_ids    = [vault_identity_group.engineers.id]
  identity_entity_ids   = [vault_identity_entity.person["carol"].id]
}

resource "vault_identity_oidc" "tokens" {
  issuer = var.revised ? "https://id.example.com" : "https://coffer.example.com"
}

resource "vault_identity_oidc_key" "workloads" {
  name             = "workloads"
  algorithm        = "ES256"
  rotation_period  = var.revised ? 43200 : 86400
  verification_ttl = 86400
}

resource "vault_identity_oidc_role" "mesh" {
  name     = "mesh"
  key      = vault_identity_oidc_key.workloads.name
  ttl      = var.revised ? 600 : 3600
  template = var.revised ? null : "{\"groups\": {{identity.entity.groups.names}}}"
}

resource "vault_identity_oidc_key_allowed_client_id" "mesh" {
  key_name          = vault_identity_oidc_key.workloads.name
  allowed_client_id = vault_identity_oidc_role.mesh.client_id
}

resource "vault_identity_oidc_key" "applications" {
  name               = "applications"
  algorithm          = "ES384"
  allowed_client_ids = ["*"]
}

resource "vault_identity_oidc_assignment" "wiki" {
  name       = "wiki"
  entity_ids = var.revised ? null : [vault_identity_entity.person["carol"].id]
  group_ids  = [vault_identity_group.engineers.id]
}

resource "vault_identity_oidc_scope" "site" {
  name        = "site"
  description = var.revised ? "The office" : "Where the user works"
  template    = "{\"site\": {{identity.entity.metadata.site}}}"
}

resource "vault_identity_oidc_client" "wiki" {
  name             = "wiki"
  key              = vault_identity_oidc_key.applications.name
  assignments      = [vault_identity_oidc_assignment.wiki.name]
  redirect_uris    = concat(["https://wiki.example.com/callback"], var.revised ? [] : ["https://old.example.com/callback"])
  id_token_ttl     = 1800
  access_token_ttl = var.revised ? 900 : 1800
}

resource "vault_identity_oidc_provider" "company" {
  name               = "company"
  https_enabled      = true
  issuer_host        = "coffer.example.com"
  allowed_client_ids = [vault_identity_oidc_client.wiki.client_id]
  scopes_supported   = [vault_identity_oidc_scope.site.name]
}

data "vault_identity_entity" "ann" {
  alias_id = vault_identity_entity_alias.directory["ann"].id
}

data "vault_identity_group" "engineers" {
  alias_id = vault_identity_group_alias.engineers.id
}

data "vault_identity_oidc_client_creds" "wiki" {
  name       = "wiki"
  depends_on = [vault_identity_oidc_client.wiki]
}

data "vault_identity_oidc_openid_config" "company" {
  name       = "company"
  depends_on = [vault_identity_oidc_provider.company]
}

data "vault_identity_oidc_public_keys" "company" {
  name       = "company"
  depends_on = [vault_identity_oidc_provider.company]
}
