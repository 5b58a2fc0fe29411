data "vault_policy_document" "team" {
  for_each = local.teams

  rule {
    description  = "The team's own secrets"
    path         = "apps/data/${each.key}/*"
    capabilities = var.revised ? ["read"] : ["create", "read", "update", "patch", "delete"]
  }
  rule {
    path                = "transit/encrypt/${each.key}"
    capabilities        = ["update"]
    required_parameters = ["plaintext"]
    max_wrapping_ttl    = "1h"
    denied_parameter {
      key   = "key_version"
      value = []
    }
  }
}

resource "vault_policy" "team" {
  for_each = local.teams
  name     = each.key
  policy   = data.vault_policy_document.team[each.key].hcl
}

resource "vault_policy" "auditor" {
  name   = "auditor"
  policy = "path \"sys/audit\" { capabilities = [\"read\", \"sudo\"] }"
}

resource "vault_password_policy" "services" {
  name   = "services"
  policy = <<-HCL
    length = ${var.revised ? 32 : 24}
    rule "charset" {
      charset   = "abcdefghijklmnopqrstuvwxyz0123456789"
      min-chars = 1
    }
  HCL
}

resource "vault_audit" "deletions" {
  type = "file"
  path = "deletions"
  options = {
    file_path = "${dirname(var.outside.audit_file)}/deletions.log"
    filter    = "operation == \"delete\""
  }
}

resource "vault_audit" "file" {
  type        = "file"
  path        = "compliance"
  description = "Kept for ten years"
  options = {
    file_path            = var.outside.audit_file
    elide_list_responses = "true"
  }
}

resource "vault_audit_request_header" "trace" {
  name = "x-trace-id"
  hmac = var.revised ? null : true
}

resource "vault_sys_config_cors" "portal" {
  allowed_origins = var.revised ? ["https://portal.example.com"] : ["https://portal.example.com", "https://old.example.com"]
  allowed_headers = var.revised ? null : ["X-Portal"]
}

resource "vault_quota_rate_limit" "transit" {
  name           = "transit"
  path           = "${vault_mount.transit.path}/"
  rate           = var.revised ? 900.5 : 500
  interval       = 2
  block_interval = var.revised ? 5 : 30
}

resource "vault_quota_rate_limit" "logins" {
  name = "logins"
  path = "auth/${vault_auth_backend.approle.path}/"
  role = vault_approle_auth_backend_role.team["payments"].role_name
  rate = 100
}

resource "vault_quota_config" "all" {
  enable_rate_limit_audit_logging    = !var.revised
  enable_rate_limit_response_headers = true
  rate_limit_exempt_paths            = var.revised ? ["sys/health"] : ["sys/health", "sys/leader"]
}

resource "vault_raft_autopilot" "cluster" {
  cleanup_dead_servers               = true
  dead_server_last_contact_threshold = "12h0m0s"
  last_contact_threshold             = "20s"
  max_trailing_logs                  = var.revised ? 3000 : 2000
  min_quorum                         = 3
  server_stabilization_time          = "5s"
}

data "vault_raft_autopilot_state" "cluster" {
  depends_on = [vault_raft_autopilot.cluster]
}

data "vault_sys_config_cors" "portal" {
  depends_on = [vault_sys_config_cors.portal]
}
