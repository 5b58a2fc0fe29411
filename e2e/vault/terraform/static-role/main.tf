terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

provider "vault" {}

variable "period" {
  type = number
}

resource "vault_database_secret_backend_static_role" "app" {
  backend         = "database"
  name            = "app"
  db_name         = "shop"
  username        = "app_a"
  rotation_period = var.period
}
