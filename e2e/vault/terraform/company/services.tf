# Accounts in the directory, the message broker, Consul, Nomad and Kubernetes.
resource "vault_ldap_secret_backend" "directory" {
  path            = "directory"
  url             = replace(var.outside.ldap_url, "127.0.0.1", local.host)
  binddn          = var.outside.ldap_dn
  bindpass        = var.outside.ldap_password
  userdn          = "ou=services,dc=example,dc=com"
  userattr        = "cn"
  password_policy = vault_password_policy.services.name
  request_timeout = var.revised ? 20 : 10
}

resource "vault_ldap_secret_backend_static_role" "printer" {
  mount           = vault_ldap_secret_backend.directory.path
  role_name       = "printer"
  username        = "printer"
  dn              = "cn=printer,ou=services,dc=example,dc=com"
  rotation_period = var.revised ? 172800 : 86400
}

resource "vault_ldap_secret_backend_dynamic_role" "visitor" {
  mount             = vault_ldap_secret_backend.directory.path
  role_name         = "visitor"
  username_template = "v_{{.RoleName}}_{{random 10}}"
  default_ttl       = var.revised ? 1800 : 3600
  max_ttl           = 86400
  creation_ldif     = <<-LDIF
    dn: cn={{.Username}},ou=people,dc=example,dc=com
    objectClass: person
    cn: {{.Username}}
    sn: Visitor
    userPassword: {{.Password}}
  LDIF
  deletion_ldif     = <<-LDIF
    dn: cn={{.Username}},ou=people,dc=example,dc=com
    changetype: delete
  LDIF
}

resource "vault_ldap_secret_backend_library_set" "support" {
  mount                        = vault_ldap_secret_backend.directory.path
  name                         = "support"
  service_account_names        = var.revised ? ["support-1"] : ["support-1", "support-2"]
  disable_check_in_enforcement = !var.revised
  ttl                          = 3600
  max_ttl                      = 7200
}

data "vault_ldap_static_credentials" "printer" {
  mount      = vault_ldap_secret_backend.directory.path
  role_name  = "printer"
  depends_on = [vault_ldap_secret_backend_static_role.printer]
}

data "vault_ldap_dynamic_credentials" "visitor" {
  mount      = vault_ldap_secret_backend.directory.path
  role_name  = "visitor"
  depends_on = [vault_ldap_secret_backend_dynamic_role.visitor]
}

resource "vault_rabbitmq_secret_backend" "broker" {
  path                      = "broker"
  connection_uri            = var.outside.rabbitmq_url
  username                  = "steward"
  password                  = "steward-pw"
  password_policy           = vault_password_policy.services.name
  default_lease_ttl_seconds = var.revised ? 1800 : 3600
}

resource "vault_rabbitmq_secret_backend_role" "publisher" {
  backend = vault_rabbitmq_secret_backend.broker.path
  name    = "publisher"
  tags    = var.revised ? null : "monitoring"

  vhost {
    host      = "/"
    configure = ""
    read      = ""
    write     = var.revised ? "^payments$" : ".*"
  }
  dynamic "vhost_topic" {
    for_each = var.revised ? [] : ["/"]
    content {
      host = vhost_topic.value
      vhost {
        topic = "amq.topic"
        read  = ""
        write = "^payments"
      }
    }
  }
}

resource "vault_consul_secret_backend" "mesh" {
  path                      = "mesh"
  address                   = replace(var.outside.consul_address, "127.0.0.1", local.host)
  token                     = var.outside.consul_token
  default_lease_ttl_seconds = var.revised ? 1800 : 3600
}

resource "vault_consul_secret_backend_role" "web" {
  backend            = vault_consul_secret_backend.mesh.path
  name               = "web"
  consul_policies    = var.revised ? ["web"] : ["web", "dns"]
  service_identities = ["web:dc1"]
  node_identities    = var.revised ? null : ["edge-1:dc1"]
  ttl                = 600
  max_ttl            = var.revised ? null : 3600
}

resource "vault_nomad_secret_backend" "jobs" {
  backend = "jobs"
  address = var.revised ? "https://127.0.0.1:2" : "https://127.0.0.1:1"
  token   = "management-token"
  ttl     = var.revised ? 1800 : 3600
  max_ttl = 7200
}

resource "vault_nomad_secret_role" "deploy" {
  backend  = vault_nomad_secret_backend.jobs.backend
  role     = "deploy"
  type     = "client"
  global   = true
  policies = var.revised ? ["submit"] : ["submit", "logs"]
}

resource "vault_kubernetes_secret_backend" "cluster" {
  path                 = "cluster"
  kubernetes_host      = var.outside.kubernetes_url
  service_account_jwt  = var.outside.kubernetes_token
  disable_local_ca_jwt = true
}

resource "vault_kubernetes_secret_backend_role" "viewer" {
  backend                       = vault_kubernetes_secret_backend.cluster.path
  name                          = "viewer"
  allowed_kubernetes_namespaces = var.revised ? ["payments"] : ["lending", "payments"]
  service_account_name          = "viewer"
  token_default_ttl             = 3600
  token_max_ttl                 = var.revised ? 7200 : 14400
  token_default_audiences       = ["https://kubernetes.example.com"]
}

resource "vault_kubernetes_secret_backend_role" "debugger" {
  backend                       = vault_kubernetes_secret_backend.cluster.path
  name                          = "debugger"
  allowed_kubernetes_namespaces = ["*"]
  generated_role_rules          = jsonencode({ rules = [{ apiGroups = [""], resources = ["pods"], verbs = ["list"] }] })
  extra_labels                  = var.revised ? { team = "platform" } : { team = "platform", tier = "debug" }
  extra_annotations             = var.revised ? null : { ticket = "SEC-2" }
}

data "vault_kubernetes_service_account_token" "viewer" {
  backend              = vault_kubernetes_secret_backend.cluster.path
  role                 = "viewer"
  kubernetes_namespace = "payments"
  depends_on           = [vault_kubernetes_secret_backend_role.viewer]
}
