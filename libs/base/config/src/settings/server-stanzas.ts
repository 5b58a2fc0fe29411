import { LISTENER_NOT_IN_EFFECT, TELEMETRY_NOT_IN_EFFECT, TOP_NOT_IN_EFFECT } from '../server-config/known-members.ts';
import type { Settings, Stanza } from './stanza.ts';

const TOP: Settings = {
  api_addr: ['string', 'URL at which clients and other nodes reach this node. `VAULT_API_ADDR` overrides it.'],
  cluster_addr: [
    'string',
    "URL of this node's cluster port, for Raft and forwarding. `VAULT_CLUSTER_ADDR` overrides it.",
  ],
  cluster_name: ['string', 'Name of the cluster in `sys/health` and `sys/seal-status`.'],
  cluster_authority_ttl: [
    'duration',
    "Lifetime of the cluster port's CA, `5s` to `87600h`. Use one value on all nodes.",
    '720h',
  ],
  ui: ['bool', 'Serves the web UI and this manual under `/ui/`. `VAULT_UI` overrides it.', 'false'],
  log_level: ['string', '`trace`, `debug`, `info`, `warn`, `error` or `off`. Reloaded on SIGHUP.', 'info'],
  log_format: ['string', '`standard` or `json`.', 'standard'],
  log_file: ['string', 'File or directory that receives the log in addition to standard error.'],
  log_rotate_bytes: ['int', 'Size at which the log file is rotated.'],
  log_rotate_duration: ['duration', 'Age at which the log file is rotated.', '24h'],
  log_rotate_max_files: ['int', 'Number of rotated log files to keep. 0 keeps all, -1 none.', '0'],
  default_lease_ttl: ['duration', 'TTL of tokens and leases whose mount and role set none.', '768h'],
  max_lease_ttl: ['duration', 'Maximum TTL of tokens and leases, unless a mount is tuned otherwise.', '768h'],
  default_max_request_duration: ['duration', 'Request timeout of listeners that set no `max_request_duration`.', '90s'],
  disable_cache: ['bool', 'Turns off the read cache of the storage.', 'false'],
  disable_sealwrap: [
    'bool',
    'Stops the auto-unseal KMS from also encrypting critical values (seal wrapping).',
    'false',
  ],
  enable_multiseal: ['bool', 'Allows up to three enabled `seal` stanzas.', 'false'],
  raw_storage_endpoint: ['bool', 'Enables `sys/raw`, which reads and writes storage entries directly.', 'false'],
  compatibility: [
    'string',
    '`"none"` opens data that has the rules of Coffer 0.3. With `"0.3"`, the node stays sealed.',
  ],
  hold_data_format: [
    'bool',
    'Pins the data format, which keeps an upgrade reversible until `operator upgrade finalize`. `COFFER_HOLD_DATA_FORMAT` overrides it.',
    'false',
  ],
  pid_file: ['string', 'File that receives the process ID. It is removed at a graceful shutdown.'],
  reported_version: [
    'string',
    'Vault version that clients see, such as `"1.21.0+ent"`. `COFFER_REPORTED_VERSION` overrides it.',
  ],
  plugin_directory: ['string', 'Directory of external plugins. Unset: `COFFER_PLUGIN_DIRECTORY`, or none can run.'],
  plugin_tmpdir: ['string', 'Directory for the sockets of plugins. Unset: the temporary directory of the system.'],
  plugin_file_uid: ['int', 'User that must own the plugin directory and each binary.'],
  plugin_file_permissions: ['string', 'The one octal mode by which group or others may write to them.'],
  audit_log_folders: [
    'list',
    "Directories allowed for audit files; `[]` allows none. Unset: any but the server's own.",
  ],
  database_hosts_without_tls: [
    'list',
    'Database hosts that need no TLS: names, `*.DOMAIN`, addresses, CIDR blocks or `*`. ' +
      '`COFFER_DATABASE_HOSTS_WITHOUT_TLS` overrides it.',
  ],
  namespaces_use_node_identity: [
    'bool',
    "Lets mounts in namespaces use the node's own cloud and Kubernetes credentials.",
    'false',
  ],
  enable_unauthenticated_access: [
    'list',
    'Endpoints that need no token: `rekey`, `generate-root`, `generate-operation-token`. Reloaded on SIGHUP.',
  ],
  enable_response_header_hostname: ['bool', 'Adds `X-Vault-Hostname` to responses.', 'false'],
  enable_response_header_raft_node_id: ['bool', 'Adds `X-Vault-Raft-Node-ID` to responses.', 'false'],
  remove_irrevocable_lease_after: [
    'duration',
    'Deletes an irrevocable lease this long after it expired. At least `48h`.',
  ],
  max_cubbyhole_size: ['int', "Maximum bytes in a token's cubbyhole.", '16777216'],
  max_wrapped_size: ['int', 'Maximum bytes of the responses that a token has wrapped at one time.', '67108864'],
  max_idempotency_size: ['int', 'Maximum bytes of idempotency records that a token adds in ten minutes.', '268435456'],
  max_metadata_size: [
    'int',
    'Maximum bytes of text in a token, entity, group, namespace, quota or audit device.',
    '131072',
  ],
  max_mount_metadata_size: ['int', "Maximum bytes of a mount's description, options and tuning together.", '16384'],
  disable_mlock: ['bool', 'Memory is never locked; `false` stops the start where it can be swapped.', 'true'],
  storage: ['block', 'Where data is stored. Required. `backend` is an older name.'],
  ha_storage: ['block', 'A database stanza that only elects the active node. `ha_backend` is an older name.'],
  listener: ['block', 'Where the API is served. At least one is required.'],
  seal: ['block', 'Auto-unseal. Without it, the node is unsealed with key shares.'],
  entropy: ['block', 'Adds random bytes from the seal to generated keys.'],
  kms_library: ['block', 'A PKCS#11 library for managed keys.'],
  service_registration: ['block', "Publishes the node's state to Consul or Kubernetes."],
  telemetry: ['block', 'Metrics and traces.'],
  user_lockout: ['block', 'Lockout after failed logins.'],
  initialize: ['block', 'Requests that a new cluster runs when it initializes itself.'],
};

const LISTENER: Settings = {
  max_request_size: ['int', 'Maximum size of a request body in bytes.', '33554432'],
  max_request_duration: ['duration', 'Time after which a request is cancelled.', '90s'],
  max_json_depth: ['int', 'Maximum nesting of a JSON body.', '300'],
  max_request_json_depth: ['int', 'Another name for `max_json_depth`, which takes precedence.'],
  max_json_string_value_length: ['int', 'Maximum bytes of a JSON string.'],
  max_json_object_entry_count: ['int', 'Maximum entries of a JSON object.'],
  max_json_array_element_count: ['int', 'Maximum elements of a JSON array.'],
  max_json_token: ['int', 'Maximum JSON tokens in a body. Above 500,000 it also raises the built-in limit on members.'],
  max_token_header_size: ['int', 'Maximum bytes of a client token.'],
  http_read_header_timeout: ['duration', 'Time allowed for reading request headers.', '10s'],
  http_read_timeout: ['duration', 'Time allowed for reading a request body.', '30s'],
  http_write_timeout: ['duration', 'Time allowed for writing a response. 0 is no limit.', '0'],
  http_idle_timeout: ['duration', 'Time after which an idle connection is closed.', '5m'],
  redact_addresses: ['bool', 'Hides node addresses from unauthenticated callers.', 'false'],
  redact_cluster_name: ['bool', 'Hides the cluster name from unauthenticated callers.', 'false'],
  redact_version: ['bool', 'Hides the version from unauthenticated callers.', 'false'],
  chroot_namespace: ['string', 'Namespace to which all paths and `X-Vault-Namespace` are relative.'],
  disable_replication_status_endpoints: ['bool', 'Makes `sys/replication/status` return 404.', 'false'],
  disable_unauthed_rekey_endpoints: ['bool', '`false`: `sys/rekey` needs no token here. `true`: it always needs one.'],
  disable_unauthed_generate_root_endpoints: ['bool', 'The same for `sys/generate-root`.'],
  custom_response_headers: ['block', 'Headers to add, by `"default"`, status class (`"4xx"`) or status (`"404"`).'],
  telemetry: ['block', '`unauthenticated_metrics_access = true` serves `sys/metrics` without a token.'],
  inflight_requests_logging: ['block', '`unauthenticated_in_flight_requests_access = true` opens `sys/in-flight-req`.'],
  profiling: ['block', '`unauthenticated_in_flight_request_access = true` does the same.'],
};

const TCP: Settings = {
  address: ['string', 'Host and port of the API.', '127.0.0.1:8200'],
  cluster_address: ['string', 'Host and port for traffic between nodes. Unset: the port above that of `address`.'],
  tls_disable: ['bool', 'Serves plain HTTP.', 'false'],
  tls_cert_file: ['string', 'PEM certificate chain. Required with TLS. Reloaded on SIGHUP.'],
  tls_key_file: ['string', 'PEM private key. Required with TLS. Reloaded on SIGHUP.'],
  tls_min_version: ['string', 'Lowest TLS version: `tls10`, `tls11`, `tls12` or `tls13`.', 'tls12'],
  tls_max_version: ['string', 'Highest TLS version.'],
  tls_cipher_suites: ['list', 'Cipher suites for TLS 1.2 and below, by their IANA names.'],
  tls_client_ca_file: ['string', 'PEM CA certificates that verify client certificates.'],
  tls_require_and_verify_client_cert: ['bool', 'Rejects clients without a valid certificate.', 'false'],
  tls_disable_client_certs: ['bool', 'Never requests a client certificate.', 'false'],
  x_forwarded_for_authorized_addrs: [
    'list',
    'Addresses and CIDR blocks of proxies whose `X-Forwarded-For` is trusted.',
  ],
  x_forwarded_for_hop_skips: ['int', 'Number of addresses to skip at the end of that header.', '0'],
  x_forwarded_for_reject_not_present: ['bool', 'Rejects requests without that header.', 'true'],
  x_forwarded_for_reject_not_authorized: [
    'bool',
    'Rejects that header from other addresses, instead of ignoring it.',
    'true',
  ],
  x_forwarded_for_client_cert_header: ['string', 'Header in which a trusted proxy passes the client certificate.'],
  x_forwarded_for_client_cert_header_decoders: [
    'list',
    'Decoders of that header, in order: `URL`, `BASE64`, `DER`, `PEM`, `RFC9440`.',
  ],
  x_forwarded_for_client_cert_decoders: ['list', 'Another name for the setting above.'],
  proxy_protocol_behavior: ['string', 'PROXY protocol: `use_always`, `allow_authorized` or `deny_unauthorized`.'],
  proxy_protocol_authorized_addrs: ['list', 'Addresses and CIDR blocks that may send a PROXY header.'],
};

const UNIX: Settings = {
  address: ['string', 'Path of the socket, at most 107 bytes.', '/run/vault.sock'],
  socket_mode: ['string', 'Octal file mode, such as `"660"`.'],
  socket_user: ['string', 'Owner of the socket, by name or ID.'],
  socket_group: ['string', 'Group of the socket, by name or ID.'],
};

const TELEMETRY: Settings = {
  statsd_address: ['string', '`host:port` of a StatsD server (UDP).'],
  statsite_address: ['string', '`host:port` of a Statsite server (TCP).'],
  dogstatsd_addr: ['string', '`host:port` of a DogStatsD agent. Labels are sent as tags.'],
  dogstatsd_tags: ['list', '`name:value` tags sent with every metric.'],
  otlp_endpoint: ['string', 'URL of an OpenTelemetry collector, without `/v1/…`.'],
  otlp_headers: ['block', 'Headers sent to the collector.'],
  disable_hostname: ['bool', 'Omits the host name from the names of StatsD gauges.', 'false'],
  metrics_prefix: ['string', 'Prefix of metric names.', 'vault'],
  prefix_filter: ['list', 'Prefixes to allow (`+vault.expire`) or block (`-vault.expire`). The longest match wins.'],
  filter_default: ['bool', 'Whether metrics that match no filter are reported.', 'true'],
  maximum_gauge_cardinality: ['int', 'Maximum label sets of a metric.', '500'],
  prometheus_retention_time: ['duration', 'Accepted. Prometheus always receives current values.'],
  usage_gauge_period: ['duration', 'Accepted, also as `"none"`. Usage is counted when metrics are read.'],
};

const LOCKOUT: Settings = {
  lockout_threshold: ['int', 'Failed logins that lock a user out.', '5'],
  lockout_duration: ['duration', 'How long the user stays locked out.', '15m'],
  lockout_counter_reset: ['duration', 'Time after the last failure at which the count is reset.', '15m'],
  disable_lockout: ['bool', 'Turns lockout off.', 'false'],
};

const REQUEST: Settings = {
  operation: ['string', 'Operation of the request, such as `update` or `read`. Required.'],
  path: ['string', 'API path, without `/v1/`. Required.'],
  data: ['block', 'Request body.'],
  token: ['string', 'Token of the request. Unset: a root token.'],
  allow_failure: ['bool', 'Continues if the request fails.', 'false'],
};

/** The top level of a file, listeners, and the smaller stanzas. */
export const SERVER_STANZAS: readonly Stanza[] = [
  { name: 'Top level', settings: TOP, notInEffect: TOP_NOT_IN_EFFECT },
  {
    name: 'listener',
    help: 'Settings of both listener types.',
    settings: LISTENER,
    notInEffect: LISTENER_NOT_IN_EFFECT,
  },
  { name: 'listener "tcp"', settings: TCP },
  { name: 'listener "unix"', help: 'A Unix socket has no TLS.', settings: UNIX },
  { name: 'telemetry', settings: TELEMETRY, notInEffect: TELEMETRY_NOT_IN_EFFECT },
  {
    name: 'user_lockout',
    help: 'The label is `all`, `approle`, `ldap`, `okta`, `radius` or `userpass`.',
    settings: LOCKOUT,
  },
  { name: 'initialize', help: 'Holds named `request` blocks, which have these settings.', settings: REQUEST },
];
