# The secrets platform of a fictional company. Everything but enterprise.tf also applies to Vault Community.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

provider "vault" {
  vault_version_override = var.version_override
}

variable "version_override" {
  type    = string
  default = null
}

variable "revised" {
  description = "The second variant: it changes attributes, and removes attributes, list items and resources."
  type        = bool
  default     = false
}

variable "outside" {
  description = "Addresses, credentials and certificates of what the test has set up (services.mjs)."
  type        = map(string)
}

locals {
  teams = var.revised ? toset(["payments", "lending"]) : toset(["payments", "lending", "cards"])

  # The second variant moves servers to another address, and leaves their passwords as they are.
  host = var.revised ? "localhost" : "127.0.0.1"

  # What the second variant removes.
  office_networks = var.revised ? null : ["10.10.0.0/16", "127.0.0.0/8"]
  team_policies   = var.revised ? ["payments"] : ["payments", "auditor"]
}
