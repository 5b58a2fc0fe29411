locals {
  create_user = "CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'"
}

resource "vault_mount" "ledger" {
  path = "ledger"
  type = "database"
}

resource "vault_database_secret_backend_connection" "ledger" {
  backend                  = vault_mount.ledger.path
  name                     = "ledger"
  allowed_roles            = var.revised ? ["reader", "batch", "nightly"] : ["reader", "batch", "nightly", "writer"]
  root_rotation_statements = ["ALTER ROLE \"{{username}}\" PASSWORD '{{password}}'"]

  postgresql {
    connection_url       = "postgresql://{{username}}:{{password}}@${replace(var.outside.postgresql_address, "127.0.0.1", local.host)}/postgres?sslmode=disable"
    username             = "steward"
    password             = "steward-pw"
    max_open_connections = var.revised ? 8 : 4
    username_template    = "v-{{.RoleName}}-{{random 12}}"
  }
}

resource "vault_database_secret_backend_role" "reader" {
  backend               = vault_mount.ledger.path
  name                  = "reader"
  db_name               = vault_database_secret_backend_connection.ledger.name
  creation_statements   = var.revised ? [local.create_user] : [local.create_user, "GRANT pg_monitor TO \"{{name}}\""]
  revocation_statements = ["DROP ROLE IF EXISTS \"{{name}}\""]
  default_ttl           = var.revised ? 1800 : 3600
  max_ttl               = 86400
}

resource "vault_database_secret_backend_static_role" "batch" {
  backend             = vault_mount.ledger.path
  name                = "batch"
  db_name             = vault_database_secret_backend_connection.ledger.name
  username            = "batch"
  rotation_period     = var.revised ? 172800 : 86400
  rotation_statements = var.revised ? null : ["ALTER ROLE \"{{name}}\" PASSWORD '{{password}}'"]
}

resource "vault_database_secret_backend_static_role" "nightly" {
  backend           = vault_mount.ledger.path
  name              = "nightly"
  db_name           = vault_database_secret_backend_connection.ledger.name
  username          = "nightly"
  rotation_schedule = var.revised ? "0 3 * * SUN" : "0 2 * * SAT"
  rotation_window   = 7200
}

resource "vault_database_secrets_mount" "shop" {
  path = "shop"

  mysql {
    name                = "orders"
    connection_url      = "{{username}}:{{password}}@tcp(${replace(var.outside.mariadb_address, "127.0.0.1", local.host)})/"
    username            = "steward"
    password_wo         = "steward-pw"
    password_wo_version = 1
    allowed_roles       = var.revised ? ["orders"] : ["orders", "refunds"]
  }

  redis {
    name          = "sessions"
    host          = local.host
    port          = var.outside.redis_port
    username      = "steward"
    password      = "steward-pw"
    allowed_roles = ["*"]
  }
}

resource "vault_database_secret_backend_role" "orders" {
  backend             = vault_database_secrets_mount.shop.path
  name                = "orders"
  db_name             = vault_database_secrets_mount.shop.mysql[0].name
  creation_statements = ["CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'"]
}

# The provider crashes when it updates an influxdb block, with Vault too, so this connection never changes.
resource "vault_database_secret_backend_connection" "metrics" {
  backend       = vault_mount.ledger.path
  name          = "metrics"
  allowed_roles = ["*"]

  influxdb {
    host     = "127.0.0.1"
    port     = var.outside.influxdb_port
    username = "steward"
    password = "steward-pw"
    tls      = false
  }
}

resource "vault_database_secret_backend_connection" "documents" {
  backend           = vault_mount.ledger.path
  name              = "documents"
  verify_connection = false

  mongodb {
    connection_url    = "mongodb://{{username}}:{{password}}@${local.host}:1/admin"
    username          = "steward"
    password          = "steward-pw"
    username_template = var.revised ? "{{random 12}}" : "{{random 10}}"

    tls_certificate_key = "${var.outside.ca_certificate}${var.outside.ca_key}"
  }

  # The provider expects to read the private key back.
  lifecycle {
    ignore_changes = [mongodb[0].tls_certificate_key]
  }
}

resource "vault_database_secret_backend_connection" "tables" {
  backend           = vault_mount.ledger.path
  name              = "tables"
  verify_connection = false

  mssql {
    connection_url       = "sqlserver://{{username}}:{{password}}@${local.host}:1"
    username             = "steward"
    password             = "steward-pw"
    contained_db         = true
    max_open_connections = var.revised ? 8 : 4
  }
}
