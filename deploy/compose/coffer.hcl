# Shared by all three nodes. compose.yaml sets the identity of each node in its environment.
storage "raft" {
  path = "/vault/data"

  retry_join {
    leader_api_addr     = "https://node-1:8200"
    leader_ca_cert_file = "/run/secrets/ca.pem"
  }
  retry_join {
    leader_api_addr     = "https://node-2:8200"
    leader_ca_cert_file = "/run/secrets/ca.pem"
  }
  retry_join {
    leader_api_addr     = "https://node-3:8200"
    leader_ca_cert_file = "/run/secrets/ca.pem"
  }
}

listener "tcp" {
  address         = "0.0.0.0:8200"
  cluster_address = "0.0.0.0:8201"
  tls_cert_file   = "/run/secrets/node.pem"
  tls_key_file    = "/run/secrets/node.key"
}

# Prefer a KMS: anyone with this key file and a volume can decrypt the data. See docs/operations/auto-unseal.md.
seal "static" {
  current_key_id = "first"
  current_key    = "file:///run/secrets/unseal.key"
}

ui = true
