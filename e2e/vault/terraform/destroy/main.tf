variable "address" { type = string }
variable "username" { type = string }
variable "password" { type = string }

provider "vault" {
  skip_child_token = true
}

resource "vault_namespace" "team" {
  path = "team"
}

resource "vault_mount" "db" {
  namespace = vault_namespace.team.path
  path      = "db"
  type      = "database"
}

resource "vault_database_secret_backend_connection" "shop" {
  namespace     = vault_namespace.team.path
  backend       = vault_mount.db.path
  name          = "shop"
  allowed_roles = ["app"]

  postgresql {
    connection_url = "postgresql://{{username}}:{{password}}@${var.address}/postgres?sslmode=disable"
    username       = var.username
    password       = var.password
  }
}

# It names the connection without a reference, so that either can be destroyed first.
resource "vault_database_secret_backend_role" "app" {
  namespace             = vault_namespace.team.path
  backend               = vault_mount.db.path
  name                  = "app"
  db_name               = "shop"
  creation_statements   = ["CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}'"]
  revocation_statements = ["DROP ROLE \"{{name}}\""]
}
