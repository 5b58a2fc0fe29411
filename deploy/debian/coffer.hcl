# A single node that listens on loopback only. For three nodes with TLS, see docs/operations/operating.md.
storage "raft" {
  path = "/var/lib/coffer"
}

listener "tcp" {
  address     = "127.0.0.1:8200"
  tls_disable = true
}

api_addr     = "http://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"
ui           = true
