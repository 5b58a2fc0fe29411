# Every test task. See docs/internals/testing.md.
#
# A task SUBJECT/NAME runs e2e/SUBJECT/NAME.test.mjs against the shipped program, and in-process/SUBJECT/NAME runs the
# same file with its servers in the test's process. The entry SUBJECT/* stands for all files of its subject that no other
# task runs, and its seconds are their mean. So list a file only if it takes over 45 s, or has other needs.
#
#   tier     fast, core or rotating; optional if it needs what we cannot install, or runs only on request; setup
#   seconds  on two 2 GHz cores: npm test -- --record NAME. In the rotating tier they are estimates, mostly from the
#            CPU time of a run on a busy machine
#   cores    how many it keeps busy, in quarters (default 1); all if a pause would fail it, or if it uses all that there are
#   needs    names of requirements.mjs, or of set-up tasks. With netns it runs in a network with loopback only
#   skips    parts of the names or reasons of tests that may be skipped
#   env      variables
#   specs    files and directories for Jest, in place of the file. A spec belongs to the longest path that contains it
#   tests    several NAMEs of its subject, in place of the file. They share a process, and so their top-level hooks
#   run      arguments for Node, in place of the file. The run's seed is added to a --seed
#   check    its exit code is its result. Every other task must print "N passed, N failed"

# In seconds on two cores, for the sum of the tasks. The rest of each command's time is for installing and building.
# `covering` is for the rotating tasks that CI adds because they cover the change, and `ci` for the core and a share.
budgets: { changed: 110, fast: 375, covering: 150, ci: 2425 }

# The rotating tier in parts of about equal cost, by subject. A new or changed task thus moves no other.
shares:
  - [vault]
  - [agent, damage, format-all, interface]
  - [controllers, kubernetes, operations]
  - [conformance, namespaces, pki, releases, security]
  - [chaos, cluster, guest, storage]
  - [kit, platforms, specs]
  - [access, audit, conditions, engines, replication, simulation, snapshots]
  - [auth, bench, clients, plugins, seals, sync]

# Each directory of e2e is an Nx project. These are the paths that it covers.
subjects:
  abuse: [libs/http, libs/base/handshakes]
  access:
    - apps/server/src/access
    - libs/formats/projects
    - libs/core/authorizer
    - libs/core/identity
    - libs/core/mfa
    - libs/core/pipeline
    - libs/core/policies
    - libs/core/secrets
    - libs/core/tokens
    - libs/core/wrapping
    - libs/features/kv-rotation
    - libs/features/access-review
    - libs/features/usage
    - libs/features/incidents
  agent: [libs/clients/agent, libs/base/child-process, libs/base/go-template, libs/formats/go-encodings]
  audit:
    [libs/core/audit, libs/plugins/audit, libs/base/log-rotation, libs/features/incidents, libs/features/log-search]
  auth: [libs/plugins/auth, libs/plugins/shared, libs/integrations, libs/core/identity, libs/core/mfa]
  bench: [libs/base/handshakes, libs/core/audit, libs/core/authorizer, libs/core/pipeline, libs/http]
  chaos: [libs/storage/raft, libs/storage/cluster, libs/core/receipts]
  clients:
    [
      apps/cli,
      libs/base/child-process,
      libs/clients/api-client,
      libs/formats/projects,
      libs/http,
      libs/base/grpc-socket,
      libs/formats/secret-files,
    ]
  cluster: [libs/storage/raft, libs/storage/cluster, libs/node, libs/core/pipeline, libs/core/events]
  conditions: [libs/node, libs/core/audit, libs/core/events, libs/core/leases, libs/core/mounts, libs/features/sync]
  conformance:
    [apps/cli, libs/base, libs/core, libs/formats, libs/http, libs/plugins, libs/sdk, libs/features, libs/parts]
  containers: [Dockerfile, deploy/image]
  controllers: [docs/kubernetes, libs/plugins/auth/kubernetes]
  damage: [libs/storage/cluster]
  document: [apps/cli, libs/base/config, Dockerfile]
  engines:
    [
      libs/plugins/secrets,
      libs/core/leases,
      libs/core/secrets,
      libs/core/engine-host,
      libs/core/scheduler,
      libs/features/kv-rotation,
    ]
  guest: [deploy/debian, deploy/systemd, tools/release]
  harness: [libs/testing]
  interface: [apps/ui, libs/clients/api-types, libs/formats/projects, libs/base/hcl, libs/formats/secret-files]
  kit: [libs/sdk, tools, .github, .ci]
  kubernetes: [apps/csi-provider, apps/injector, apps/operator, libs/clients/workload-access, helm]
  namespaces: [libs/core/namespaces, libs/core/quotas]
  openapi: []
  operations: [apps/server, libs/base/config, libs/base/metrics, libs/base/outbound, deploy, tools/release, Dockerfile]
  pki: [libs/plugins/secrets/pki, libs/plugins/secrets/acme, libs/formats/x509]
  platforms: [apps/cli, libs/base/kernel, libs/clients/agent, tools/release]
  plugins: [libs/core/plugins, libs/integrations/plugin-protocol]
  releases: [apps/server, libs/node, libs/sdk, helm, releases.json]
  replication: [libs/storage/replication, libs/rollback, libs/node, libs/core/pipeline]
  seals: [libs/encryption, libs/node, libs/core/managed-keys]
  security:
    - libs/base/handshakes
    - libs/core/authorizer
    - libs/core/lockout
    - libs/core/pipeline
    - libs/core/policies
    - libs/core/tokens
    - libs/core/wrapping
    - libs/encryption/barrier
    - libs/http
    - libs/features/access-review
  simulation:
    [
      libs/core,
      libs/rollback,
      libs/node,
      libs/storage/replication,
      libs/formats/projects,
      libs/plugins/secrets/database,
      libs/features,
      libs/parts,
    ]
  snapshots: [libs/storage/snapshot, libs/storage/cluster, libs/rollback, libs/node]
  storage: [libs/storage/storage, libs/storage/storage-remote, libs/storage/postgresql-client, libs/core/records]
  sync: [libs/features/sync, libs/plugins/sync, libs/integrations]
  vault: [libs/clients/import, libs/core/system, apps/cli]

# The variables of `npm run test:long`. For named tasks, the environment overrides them.
long:
  COFFER_TEST_LONG: 1
  COFFER_AGENT_MINUTES: 10
  COFFER_FAULT_ROUNDS: 20
  COFFER_FLOOD_SECONDS: 10
  COFFER_FUZZ_SECONDS: 600
  COFFER_KILLS: 100
  COFFER_KUBERNETES_LONG: 1
  COFFER_MOVES_LONG: 1
  COFFER_NAMESPACES: 1000
  COFFER_PAUSES_LONG: 1
  COFFER_POLICY_REQUESTS: 100000
  COFFER_REVOCATION_ROUNDS: 100
  COFFER_SCHEMATHESIS: pki,transit
  COFFER_TEMPLATES: 100000
  REPLICATION_SEEDS: 2000
  SIM_SCHEDULES: 10000

tasks:
  build: { tier: setup, seconds: 73, cores: all, check: true, run: tools/build.mjs }

  setup/actionlint:
    tier: setup
    seconds: 3
    needs: [micromamba]
    check: true
    run: e2e/harness/downloads.mjs actionlint
  setup/azurite: { tier: setup, seconds: 30, check: true, run: e2e/harness/downloads.mjs azurite }
  setup/consul: { tier: setup, seconds: 15, needs: [micromamba], check: true, run: e2e/harness/downloads.mjs consul }
  setup/controller-clients:
    tier: setup
    seconds: 250
    cores: all
    needs: [go]
    check: true
    run: e2e/harness/downloads.mjs controller-clients
  setup/go-plugins:
    tier: setup
    seconds: 150
    cores: all
    needs: [go]
    check: true
    run: e2e/harness/downloads.mjs go-plugins
  setup/google-plugin:
    tier: setup
    seconds: 30
    cores: all
    needs: [go]
    check: true
    run: e2e/harness/downloads.mjs google-plugin
  setup/google-storage: { tier: setup, seconds: 10, check: true, run: e2e/harness/downloads.mjs google-storage }
  setup/guest:
    tier: setup
    seconds: 70
    needs: [root, debootstrap, qemu-system]
    check: true
    run: e2e/harness/downloads.mjs guest
  setup/hvac: { tier: setup, seconds: 8, needs: [python], check: true, run: e2e/harness/downloads.mjs hvac }
  setup/hvac-suite:
    tier: setup
    seconds: 40
    needs: [python]
    check: true
    run: e2e/harness/downloads.mjs hvac-suite
  setup/image:
    tier: setup
    seconds: 130
    needs: [root, ip, curl, openssl, podman, debootstrap]
    check: true
    run: e2e/containers/prebuild.mjs
  setup/kubelet: { tier: setup, seconds: 30, needs: [micromamba], check: true, run: e2e/harness/downloads.mjs kubelet }
  setup/kubernetes:
    tier: setup
    seconds: 40
    needs: [micromamba, etcd]
    check: true
    run: e2e/harness/downloads.mjs kubernetes
  setup/mongodb: { tier: setup, seconds: 15, needs: [micromamba], check: true, run: e2e/harness/downloads.mjs mongodb }
  setup/moto: { tier: setup, seconds: 60, needs: [python], check: true, run: e2e/harness/downloads.mjs moto }
  setup/nomad: { tier: setup, seconds: 5, needs: [micromamba], check: true, run: e2e/harness/downloads.mjs nomad }
  setup/oauth2-proxy:
    tier: setup
    seconds: 10
    needs: [micromamba]
    check: true
    run: e2e/harness/downloads.mjs oauth2-proxy
  setup/releases: { tier: setup, seconds: 45, needs: [history], check: true, run: e2e/harness/downloads.mjs releases }
  setup/sync-clients: { tier: setup, seconds: 25, check: true, run: e2e/harness/downloads.mjs sync-clients }
  setup/vault: { tier: setup, seconds: 30, needs: [micromamba], check: true, run: e2e/harness/downloads.mjs vault }
  setup/wine:
    tier: setup
    seconds: 65
    needs: [root, debootstrap, patchelf]
    check: true
    run: e2e/harness/downloads.mjs wine

  lint: { tier: core, seconds: 351, needs: [history], check: true, run: tools/test/lint.mjs }
  format: { tier: core, seconds: 70, needs: [history], check: true, run: tools/test/format.mjs --since-release }
  format-all: { tier: rotating, seconds: 208, check: true, run: tools/test/format.mjs }

  specs/apps: { tier: fast, seconds: 62, specs: [apps] }
  specs/auth: { tier: fast, seconds: 52, cores: 0.75, specs: [libs/plugins] }
  specs/backends:
    tier: rotating
    seconds: 247
    needs: [consul, etcd, kubernetes, micromamba, pgbouncer, postgresql]
    specs:
      - apps/server/src/storage/kubernetes.spec.ts
      - libs/testing/src/contracts/backend/consul-store.spec.ts
      - libs/testing/src/contracts/backend/consul.spec.ts
      - libs/testing/src/contracts/backend/etcd-auth.spec.ts
      - libs/testing/src/contracts/backend/etcd-rules.spec.ts
      - libs/testing/src/contracts/backend/etcd-store.spec.ts
      - libs/testing/src/contracts/backend/etcd-tls.spec.ts
      - libs/testing/src/contracts/backend/etcd.spec.ts
      - libs/testing/src/contracts/backend/pgbouncer.spec.ts
      - libs/testing/src/contracts/backend/postgresql-faults.spec.ts
      - libs/testing/src/contracts/backend/postgresql-parameters.spec.ts
  specs/base: { tier: fast, seconds: 61, cores: 0.75, specs: [libs] }
  specs/clouds:
    tier: rotating
    seconds: 170
    needs: [azurite, google-storage, moto, netns, openssl]
    specs:
      - apps/server/src/cloud-key-generation.spec.ts
      - libs/encryption/seals/src/awskms/awskms.spec.ts
      - libs/node/src/snapshots/cloud-stores.spec.ts
      - libs/plugins/auth/aws/src/aws.login.spec.ts
      - libs/plugins/auth/aws/src/aws.spec.ts
      - libs/plugins/auth/aws/src/instances.spec.ts
      - libs/plugins/secrets/aws/src/aws.spec.ts
      - libs/plugins/secrets/aws/src/iam-faults.spec.ts
      - libs/plugins/secrets/aws/src/new-account.spec.ts
      - libs/testing/src/contracts/backend/dynamodb.spec.ts
  specs/shared-accounts:
    tier: rotating
    seconds: 30
    needs: [mariadb, moto, postgresql, redis, slapd]
    specs: [apps/server/src/shared-account-servers.spec.ts]
  specs/cluster: { tier: fast, seconds: 42, cores: 0.75, specs: [libs/storage/cluster] }
  specs/core: { tier: fast, seconds: 85, specs: [libs/core, libs/features, libs/parts, libs/rollback, libs/node] }
  specs/databases:
    tier: rotating
    seconds: 165
    needs: [influxdb, mariadb, micromamba, mongodb, postgresql, redis]
    specs:
      - libs/plugins/secrets/database/src/driver/driver.spec.ts
      - libs/plugins/secrets/database/src/influxdb/influxdb.driver.spec.ts
      - libs/plugins/secrets/database/src/mongodb/deployment.spec.ts
      - libs/plugins/secrets/database/src/mongodb/mongodb.spec.ts
      - libs/plugins/secrets/database/src/mongodb/response-limits.spec.ts
      - libs/plugins/secrets/database/src/mysql/mysql-server.spec.ts
      - libs/plugins/secrets/database/src/mysql/mysql.driver.spec.ts
      - libs/plugins/secrets/database/src/new-credential.spec.ts
      - libs/plugins/secrets/database/src/placeholders.spec.ts
      - libs/plugins/secrets/database/src/postgresql/newest-server.spec.ts
      - libs/plugins/secrets/database/src/redis/redis.driver.spec.ts
  specs/engines: { tier: fast, seconds: 60, cores: 0.75, specs: [libs/plugins/secrets] }
  specs/hsm:
    tier: rotating
    seconds: 80
    needs: [softhsm]
    specs:
      - apps/server/src/managed-keys.spec.ts
      - libs/encryption/seals/src/pkcs11/cryptoki.spec.ts
      - libs/encryption/seals/src/pkcs11/pkcs11.spec.ts
      - libs/encryption/seals/src/pkcs11/token-login.spec.ts
  specs/export: { tier: core, seconds: 21, specs: [apps/cli/src/commands/operator/export.spec.ts] }
  specs/gcp-contract: { tier: rotating, seconds: 6, specs: [libs/plugins/secrets/gcp/src/contract.spec.ts] }
  specs/cloud-policies:
    tier: rotating
    seconds: 24
    needs: [netns, openssl]
    specs:
      - libs/encryption/seals/src/key-states.spec.ts
      - libs/plugins/auth/gcp/src/key-expiry.spec.ts
      - libs/plugins/secrets/azure/src/new-tenant.spec.ts
      - libs/plugins/secrets/gcp/src/key-expiry.spec.ts
  specs/hsm-opencryptoki:
    tier: rotating
    seconds: 14
    needs: [opencryptoki, root]
    specs: [libs/encryption/seals/src/pkcs11/opencryptoki.spec.ts]
  specs/hsm-variations:
    tier: rotating
    seconds: 40
    needs: [pkcs11-compiler, softhsm]
    specs:
      - libs/encryption/seals/src/pkcs11/diagnose-keys.spec.ts
      - libs/encryption/seals/src/pkcs11/token-lock.spec.ts
      - libs/encryption/seals/src/pkcs11/token-variations.spec.ts
  specs/ldap:
    tier: rotating
    seconds: 27
    needs: [slapd]
    specs:
      - libs/plugins/auth/kerberos/src/kerberos.spec.ts
      - libs/plugins/auth/ldap/src/check.spec.ts
      - libs/plugins/auth/ldap/src/ldap.spec.ts
      - libs/plugins/auth/ldap/src/rotate-root.spec.ts
      - libs/plugins/secrets/ldap/src/alternating-users.spec.ts
      - libs/plugins/secrets/ldap/src/ldap.spec.ts
      - libs/plugins/secrets/ldap/src/nested-names.spec.ts
      - libs/plugins/secrets/ldap/src/self-managed.spec.ts
      - libs/plugins/secrets/ldap/src/silent-server.spec.ts
      - libs/plugins/shared/ldap-client/src/directory-pool.spec.ts
      - libs/plugins/shared/ldap-client/src/directory.spec.ts
  specs/overlapping-projects:
    tier: rotating
    seconds: 30
    specs: [apps/cli/src/project/overlapping-commands.spec.ts]
  specs/postgresql:
    tier: rotating
    seconds: 72
    needs: [postgresql]
    specs:
      - libs/plugins/secrets/database/src/alternating-users.spec.ts
      - libs/plugins/secrets/database/src/database-faults.spec.ts
      - libs/plugins/secrets/database/src/database.spec.ts
      - libs/plugins/secrets/database/src/former-connections.spec.ts
      - libs/plugins/secrets/database/src/mssql/mssql.spec.ts
      - libs/plugins/secrets/database/src/postgresql/answer-limit.spec.ts
      - libs/plugins/secrets/database/src/postgresql/leads-elsewhere.spec.ts
      - libs/plugins/secrets/database/src/postgresql/open-client.spec.ts
      - libs/plugins/secrets/database/src/postgresql/postgresql.driver.spec.ts
      - libs/plugins/secrets/database/src/revocation.spec.ts
      - libs/testing/src/contracts/backend/postgresql-store.spec.ts
      - libs/testing/src/contracts/backend/postgresql.spec.ts
  specs/raft-host: { tier: core, seconds: 150, cores: 0.25, specs: [libs/storage/cluster/src/host] }
  specs/raft-members: { tier: core, seconds: 130, cores: 0.25, specs: [libs/storage/cluster/src/host/members] }
  specs/raft-storage:
    tier: core
    seconds: 160
    cores: 0.25
    specs:
      - libs/storage/cluster/src/host/recovery
      - libs/storage/cluster/src/host/storage
  specs/retries:
    tier: core
    seconds: 120
    cores: 0.25
    skips: [keeps its owner, an IPv6 literal]
    specs:
      - libs/clients
      - libs/integrations
      - libs/plugins/auth/github
      - libs/plugins/auth/kubernetes
  specs/corrupt-records: { tier: rotating, seconds: 12, specs: [apps/server/src/corrupt-records.spec.ts] }
  specs/server: { tier: fast, seconds: 135, skips: [receives datagrams], specs: [apps/server] }
  specs/server-access: { tier: fast, seconds: 60, specs: [apps/server/src/access] }
  # These wait for real timers half of the time.
  specs/server-timers:
    tier: core
    seconds: 80
    cores: 0.5
    specs:
      - apps/server/src/audit-chain.spec.ts
      - apps/server/src/probes
      - apps/server/src/restore-leases.spec.ts
      - apps/server/src/rotation
  specs/services:
    tier: rotating
    seconds: 108
    needs: [consul, freeradius, java, knot, moto, netns, openssl, pebble, rabbitmq, tinyproxy]
    specs:
      - libs/clients/agent/src/catalog/follow.spec.ts
      - libs/integrations/http-client/src/proxies.spec.ts
      - libs/plugins/auth/radius/src/radius.spec.ts
      - libs/plugins/secrets/acme/src/acme.spec.ts
      - libs/plugins/secrets/acme/src/dns/providers.spec.ts
      - libs/plugins/secrets/acme/src/txt-records.spec.ts
      - libs/plugins/secrets/consul/src/consul.spec.ts
      - libs/plugins/secrets/pki/src/acme/dns-challenge.spec.ts
      - libs/plugins/secrets/pki/src/issuing/pkcs12.spec.ts
      - libs/plugins/secrets/rabbitmq/src/rabbitmq.spec.ts
  specs/simulation: { tier: fast, seconds: 9, specs: [libs/testing] }
  specs/slow:
    tier: rotating
    seconds: 240
    needs: [netns]
    specs:
      - apps/cli/src/access/temporary-access.spec.ts
      - apps/cli/src/input-limits.spec.ts
      - apps/server/src/access/scep.spec.ts
      - apps/server/src/audit-events.spec.ts
      - apps/server/src/incident-exposure.spec.ts
      - apps/server/src/incidents.spec.ts
      - apps/server/src/merged-entities.spec.ts
      - apps/server/src/spellings.spec.ts
      - apps/server/src/tenant-usage.spec.ts
      - apps/server/src/usage-reports.spec.ts
      - libs/plugins/auth/azure/src/azure.spec.ts
      - libs/plugins/secrets/acme/src/tending.spec.ts
      - libs/plugins/secrets/transit/src/import-export/made-up-backups.spec.ts
      - libs/storage/cluster/src/transport/snapshot.spec.ts
      - libs/testing/src/sim/old-disks.spec.ts
      - libs/testing/src/sim/planted
      - libs/testing/src/sim/run-schedules.spec.ts
  specs/storage: { tier: fast, seconds: 32, specs: [libs/storage, libs/encryption] }
  specs/sweeps:
    tier: rotating
    seconds: 138
    run: tools/test/specs.mjs libs/storage/replication/src/sim/simulation.spec.ts libs/storage/cluster/src/disk/log-store.spec.ts
    specs: [apps/server/src/access/routes.spec.ts]
    env: { COFFER_TEST_LONG: 1 }
  specs/tools:
    tier: rotating
    seconds: 72
    needs: [curl, openssl, pyyaml, root, ssh]
    specs:
      - apps/cli/src/command-words.spec.ts
      - apps/cli/src/dry-run.spec.ts
      - apps/cli/src/http-flags.spec.ts
      - apps/cli/src/pki/health/run-health-check.spec.ts
      - apps/cli/src/pki/template.spec.ts
      - apps/server/src/settings/client-certificates.spec.ts
      - apps/server/src/settings/old-tls.spec.ts
      - apps/server/src/settings/renewable-tls.spec.ts
      - apps/ui/src/certificates/certificate.spec.ts
      - apps/ui/src/ssh/ssh-certificate.spec.ts
      - libs/base/config/src/diagnose/diagnose-config.spec.ts
      - libs/clients/agent/src/secrets/pki-query.spec.ts
      - libs/formats/go-encodings/src/yaml.spec.ts
      - libs/formats/x509/src/certificate.spec.ts
      - libs/http/gateway/src/listener/listener.spec.ts
      - libs/plugins/auth/cert/src/ocsp.spec.ts
      - libs/plugins/secrets/pki/src/acme/acme.spec.ts
      - libs/plugins/secrets/pki/src/acme/exchange.spec.ts
      - libs/plugins/secrets/pki/src/acme/hostile-members.spec.ts
      - libs/plugins/secrets/pki/src/acme/import.path.spec.ts
      - libs/plugins/secrets/pki/src/acme/management.spec.ts
      - libs/plugins/secrets/pki/src/costs.spec.ts
      - libs/plugins/secrets/pki/src/inventory/metadata.spec.ts
      - libs/plugins/secrets/pki/src/issuers/authorities.spec.ts
      - libs/plugins/secrets/pki/src/issuers/bundles.spec.ts
      - libs/plugins/secrets/pki/src/issuers/import-issuer.path.spec.ts
      - libs/plugins/secrets/pki/src/issuers/issuer-settings.spec.ts
      - libs/plugins/secrets/pki/src/issuing/conformity.spec.ts
      - libs/plugins/secrets/pki/src/issuers/rotation.spec.ts
      - libs/plugins/secrets/pki/src/issuing/requests.spec.ts
      - libs/plugins/secrets/pki/src/issuing/usages.spec.ts
      - libs/plugins/secrets/pki/src/issuing/usual-requests.spec.ts
      - libs/plugins/secrets/pki/src/names/check-constraints.spec.ts
      - libs/plugins/secrets/pki/src/names/sent-names.spec.ts
      - libs/plugins/secrets/pki/src/pki.spec.ts
      - libs/plugins/secrets/pki/src/revocation/crl-limit.spec.ts
      - libs/plugins/secrets/pki/src/revocation/issuer-revocation.spec.ts
      - libs/plugins/secrets/pki/src/revocation/large-crls.spec.ts
      - libs/plugins/secrets/pki/src/revocation/revocation.spec.ts
      - libs/plugins/secrets/pki/src/tidy/auto-tidy.spec.ts
      - libs/plugins/secrets/pki/src/tidy/tidy.spec.ts
      - libs/plugins/secrets/pki/src/vault-fields.spec.ts
      - libs/plugins/secrets/ssh/src/ssh.spec.ts
      - libs/plugins/secrets/transit/src/signing/certificates.spec.ts

  in-process/access/model: { tier: core, seconds: 26, run: e2e/access/run.mjs --seeds=7 --seed=1 }
  in-process/access/review: { tier: rotating, seconds: 48, run: e2e/access/review/run.mjs --seeds=25 --seed=1 }
  in-process/access/project-roles: { tier: rotating, seconds: 18 }
  in-process/access/projects: { tier: rotating, seconds: 20 }
  in-process/audit/entries: { tier: fast, seconds: 5 }
  in-process/cluster/fast:
    tier: fast
    seconds: 52
    cores: 0.75
    tests: [member-rules, changed-disks, expiry, failover, revocation]
  in-process/cluster/damaged-records: { tier: rotating, seconds: 6 }
  in-process/conditions/accounts: { tier: rotating, seconds: 15, cores: 0.5, needs: [postgresql] }
  in-process/conditions/checks: { tier: rotating, seconds: 35, cores: 0.5 }
  in-process/conditions/crls: { tier: rotating, seconds: 10, cores: 0.5 }
  in-process/conditions/database: { tier: rotating, seconds: 45, cores: 0.5, needs: [postgresql] }
  in-process/conditions/full-disk: { tier: rotating, seconds: 35, cores: 0.5, needs: [root] }
  in-process/conditions/revoked-issuer: { tier: rotating, seconds: 15, cores: 0.5, needs: [openssl] }
  in-process/conditions/identity: { tier: rotating, seconds: 15, cores: 0.5 }
  in-process/conditions/integrity: { tier: rotating, seconds: 55, cores: 0.5 }
  in-process/conditions/exits: { tier: rotating, seconds: 75, cores: 0.5, needs: [netns] }
  in-process/conditions/clock: { tier: rotating, seconds: 60, cores: 0.5 }
  in-process/conditions/nodes: { tier: rotating, seconds: 21, cores: 0.5 }
  in-process/conditions/pauses-replication: { tier: rotating, seconds: 60, cores: 0.5 }
  in-process/conditions/pauses-restore: { tier: rotating, seconds: 68, cores: 0.5 }
  in-process/conditions/deliveries: { tier: rotating, seconds: 41, cores: 0.5, needs: [netns] }
  in-process/conditions/leases: { tier: rotating, seconds: 40, cores: 0.5, needs: [redis] }
  in-process/conditions/missing-files: { tier: rotating, seconds: 50, cores: 0.5, needs: [softhsm] }
  in-process/conditions/replication-failover: { tier: rotating, seconds: 55, cores: 0.5 }
  in-process/conditions/replication-links: { tier: rotating, seconds: 60, cores: 0.5 }
  in-process/conditions/raft: { tier: rotating, seconds: 70, cores: 0.5 }
  in-process/conditions/rotations: { tier: rotating, seconds: 45, cores: 0.5 }
  in-process/conditions/seals: { tier: rotating, seconds: 45, cores: 0.5, needs: [openssl] }
  in-process/releases/format-gates: { tier: fast, seconds: 6 }
  in-process/replication/sites:
    tier: core
    seconds: 85
    cores: 0.5
    tests: [dr, lost-writes-status, performance, restored-sites, site-rules]
  in-process/replication/lost-secondary: { tier: rotating, seconds: 36, cores: 0.5 }
  in-process/replication/lost-writes-exposure: { tier: rotating, seconds: 123, cores: 0.5 }
  in-process/replication/primary-restarts: { tier: rotating, seconds: 30, cores: 0.5 }
  in-process/replication/unconfirmed-primary: { tier: rotating, seconds: 33, cores: 0.5 }
  in-process/seals/changed-seal: { tier: fast, seconds: 20, cores: 0.5 }
  in-process/security/fast:
    tier: fast
    seconds: 30
    cores: 0.5
    tests: [joining, judged-again, plaintext, policies]
  in-process/snapshots/fast:
    tier: fast
    seconds: 24
    cores: 0.75
    tests: [foreign-snapshot, restore-rules, undone-revocations]
  in-process/snapshots/killed-restore: { tier: rotating, seconds: 35 }
  in-process/storage/database-rules: { tier: fast, seconds: 8, cores: 0.75 }
  in-process/storage/releases: { tier: core, seconds: 90, needs: [netns] }
  in-process/sync/sites: { tier: rotating, seconds: 35, cores: 0.5 }

  access/model: { tier: rotating, seconds: 92, run: e2e/access/run.mjs --seeds=50 --seed=101 }
  access/project-leases: { tier: rotating, seconds: 40, needs: [postgresql, root] }
  access/temporary-access: { tier: rotating, seconds: 58, needs: [postgresql] }
  conditions/configuration: { tier: rotating, seconds: 30, needs: [releases] }
  conditions/restart: { tier: rotating, seconds: 25, needs: [openssl] }
  conditions/silent-nodes: { tier: rotating, seconds: 35 }
  access/vault: { tier: rotating, seconds: 20, needs: [netns, releases, vault], run: e2e/access/vault.mjs --seed=1 }

  agent/*: { tier: rotating, seconds: 12, needs: [go, root] }
  agent/nginx: { tier: rotating, seconds: 15, needs: [nginx] }

  audit/*: { tier: rotating, seconds: 21, needs: [python, root] }
  audit/coverage: { tier: rotating, seconds: 49, needs: [root] }
  audit/incident: { tier: rotating, seconds: 18, needs: [postgresql, root, slapd] }
  audit/offboarding: { tier: rotating, seconds: 30, needs: [netns, postgresql, root] }
  audit/search: { tier: rotating, seconds: 49, needs: [root] }

  auth/*: { tier: rotating, seconds: 14, needs: [curl, oathtool] }
  auth/authorization-page: { tier: rotating, seconds: 70, needs: [chromium, netns, oathtool] }
  auth/aws-login: { tier: rotating, seconds: 25, needs: [moto, netns] }
  auth/kerberos-login: { tier: rotating, seconds: 9, needs: [curl, kerberos, slapd] }
  auth/kubernetes-login: { tier: rotating, seconds: 35, needs: [kubernetes] }
  auth/oauth2-proxy: { tier: rotating, seconds: 12, needs: [chromium, netns, oauth2-proxy] }
  auth/passkey: { tier: rotating, seconds: 8, needs: [chromium, netns] }
  auth/withdrawn-access: { tier: rotating, seconds: 108, needs: [freeradius, netns, postgresql, slapd] }

  bench/cost: { tier: rotating, seconds: 62, needs: [openssl], run: e2e/bench/cost/cost.mjs }
  bench/feature-rows: { tier: fast, seconds: 1 }
  # Every row once, with tiny data. Vault only makes the snapshot for the import.
  bench/features:
    tier: rotating
    seconds: 230
    cores: 1.5
    needs:
      [
        chromium,
        consul,
        freeradius,
        go,
        influxdb,
        knot,
        kubernetes,
        mariadb,
        mongodb,
        moto,
        netns,
        nomad,
        openssl,
        postgresql,
        rabbitmq,
        redis,
        releases,
        slapd,
        vault,
        wrk,
      ]
    run: e2e/bench/features/features.mjs --scale=0.01 --rounds=1 --seconds=0.01
  bench/fleet: { tier: rotating, seconds: 45, cores: 1.5, needs: [consul, go, netns, openssl, releases, wrk] }
  bench/heavy: { tier: rotating, seconds: 30, cores: 1.5, needs: [consul, netns, openssl, postgresql] }
  bench/tools: { tier: fast, seconds: 1 }

  chaos/agent: { tier: rotating, seconds: 28, needs: [root], env: { COFFER_AGENT_MINUTES: 1 } }
  chaos/cut-off: { tier: rotating, seconds: 12, cores: all }
  chaos/harness: { tier: rotating, seconds: 45, needs: [strace] }
  chaos/restore-judge: { tier: rotating, seconds: 1 }
  chaos/rounds: { tier: rotating, seconds: 138, needs: [root, strace], run: e2e/chaos/run.mjs --short --seed=1 }
  chaos/starvation:
    tier: rotating
    seconds: 18
    cores: all
    run: e2e/chaos/run.mjs --faults=starve-all --faults-per-round=1 --round-ms=12000 --rounds=1 --seed=1

  clients/*: { tier: rotating, seconds: 12, needs: [curl, git, openssl, python] }
  clients/env-files: { tier: rotating, seconds: 18, needs: [docker-client, micromamba, python] }
  # After a restart, the suite gives its second server less than a second to listen.
  clients/hvac-suite: { tier: rotating, seconds: 110, cores: all, needs: [consul, hvac-suite, java, netns] }
  clients/manual-programs: { tier: rotating, seconds: 22, needs: [go, maven, python] }
  clients/manual-tools: { tier: rotating, seconds: 6, needs: [curl, mariadb, micromamba, openssl, python] }
  clients/node-pool: { tier: rotating, seconds: 33, needs: [postgresql] }
  clients/project-connect: { tier: rotating, seconds: 35, needs: [curl, netns] }
  clients/replaced-credentials: { tier: rotating, seconds: 25, needs: [postgresql] }
  clients/first-day: { tier: rotating, seconds: 27, needs: [netns, postgresql] }
  clients/vault-go: { tier: rotating, seconds: 29, needs: [go] }
  clients/vault-hvac:
    tier: rotating
    seconds: 28
    needs: [consul, freeradius, hvac, influxdb, mariadb, moto, netns, postgresql, rabbitmq, redis, slapd]

  cluster/*: { tier: rotating, seconds: 27 }
  cluster/autopilot-zones: { tier: rotating, seconds: 134 }
  cluster/clock: { tier: rotating, seconds: 26, needs: [faketime] }
  cluster/clock-jump: { tier: rotating, seconds: 80, needs: [etcd, faketime, postgresql] }
  cluster/failover: { tier: rotating, seconds: 24, cores: all }
  cluster/faults: { tier: rotating, seconds: 69, needs: [root] }
  cluster/floods: { tier: rotating, seconds: 54, cores: all }
  cluster/join-aws: { tier: rotating, seconds: 13, needs: [moto, netns] }
  cluster/large-requests: { tier: rotating, seconds: 178, needs: [openssl] }
  cluster/lost-members: { tier: rotating, seconds: 86 }
  cluster/membership: { tier: rotating, seconds: 70 }
  cluster/moves: { tier: rotating, seconds: 63 }
  cluster/nearly-full-disk: { tier: rotating, seconds: 68, needs: [root] }
  cluster/pauses: { tier: rotating, seconds: 30, cores: all }
  cluster/secret-expiry: { tier: rotating, seconds: 45, cores: 0.5 }
  cluster/steady-writes: { tier: rotating, seconds: 88 }
  cluster/usage: { tier: rotating, seconds: 55 }
  damage/every-byte: { tier: rotating, seconds: 15 }

  conformance/commands:
    tier: rotating
    seconds: 270
    needs: [curl, openssl, ssh]
    run: e2e/conformance/run.mjs --part=commands
  conformance/server: { tier: fast, seconds: 55, cores: 0.75, run: e2e/conformance/run.mjs --part=server }
  conformance/services:
    tier: rotating
    seconds: 10
    needs: [postgresql, slapd, mariadb]
    run: e2e/conformance/run.mjs --part=services
  conformance/standby:
    tier: rotating
    seconds: 21
    needs: [postgresql, slapd, mariadb]
    run: e2e/conformance/run.mjs --part=standby

  controllers:
    tier: rotating
    seconds: 31
    needs: [controller-clients, curl, ip, kubernetes, openssl, root]
    run: e2e/controllers/run.mjs

  damage/matrix: { tier: rotating, seconds: 55, run: e2e/damage/run.mjs --sample --jobs=1 }

  document:
    tier: core
    seconds: 106
    cores: all
    needs: [tutorial, image, kubernetes, consul, postgresql, slapd, prometheus, python, go]
    run: e2e/document/document.mjs check

  engines/*: { tier: rotating, seconds: 27, needs: [postgresql] }
  engines/aws-cluster: { tier: rotating, seconds: 25, needs: [moto, netns] }
  engines/aws-federation: { tier: rotating, seconds: 5, needs: [netns] }
  engines/alternating-users: { tier: rotating, seconds: 80, needs: [mariadb, postgresql, slapd] }
  engines/database-pooler: { tier: rotating, seconds: 10, needs: [pgbouncer, postgresql] }
  engines/database-sessions: { tier: rotating, seconds: 38, needs: [mariadb, postgresql] }
  engines/verified-tls: { tier: rotating, seconds: 45, needs: [mariadb, netns, openssl, postgresql, releases] }
  engines/killed-makers:
    tier: rotating
    seconds: 150
    needs: [consul, influxdb, mariadb, moto, netns, postgresql, rabbitmq, redis, slapd]
  engines/kv-rotation: { tier: rotating, seconds: 110 }
  engines/ssh: { tier: rotating, seconds: 18, needs: [root, softhsm, ssh, sshd] }
  engines/standby-encryption: { tier: rotating, seconds: 8, needs: [root] }

  guest/systemd: { tier: rotating, seconds: 520, needs: [guest, netns, openssl] }
  guest/kubelet: { tier: optional, seconds: 850, needs: [asked-for-kubelet, guest, image, kubelet, kubernetes, netns] }

  interface/*: { tier: rotating, seconds: 27, needs: [chromium, netns] }
  interface/access: { tier: rotating, seconds: 60, needs: [chromium, netns] }
  interface/admin: { tier: rotating, seconds: 68, needs: [chromium, netns] }
  interface/api: { tier: core, seconds: 10 }
  interface/concurrent-edits: { tier: rotating, seconds: 35, needs: [chromium, netns, oathtool] }
  interface/copies: { tier: rotating, seconds: 102, needs: [chromium, curl, netns] }
  interface/developer: { tier: rotating, seconds: 46, needs: [chromium, netns, oathtool] }
  interface/engines: { tier: rotating, seconds: 38, needs: [chromium, netns, oathtool, openssl, postgresql, ssh] }
  interface/environments: { tier: rotating, seconds: 90, needs: [chromium, netns] }
  interface/first-day: { tier: rotating, seconds: 52, needs: [chromium, netns] }
  interface/identity: { tier: rotating, seconds: 62, needs: [chromium, netns] }
  interface/import: { tier: rotating, seconds: 150, needs: [chromium, netns] }
  interface/sync-actions: { tier: rotating, seconds: 70, needs: [chromium, netns] }
  interface/layouts: { tier: rotating, seconds: 9, needs: [netns, slapd] }
  interface/logins: { tier: rotating, seconds: 45, needs: [chromium, netns, oathtool] }
  interface/looks:
    tier: rotating
    seconds: 185
    needs: [chromium, faketime, netns]
    skips: [Only landmarks are compared]
  interface/partial-access: { tier: rotating, seconds: 80, needs: [chromium, netns] }
  interface/projects: { tier: rotating, seconds: 60, needs: [chromium, netns] }
  interface/promotion: { tier: rotating, seconds: 80, needs: [chromium, netns] }
  interface/provider-logins: { tier: rotating, seconds: 35, needs: [chromium, freeradius, netns, slapd] }
  interface/replication: { tier: rotating, seconds: 48, needs: [chromium, netns] }
  interface/rotation: { tier: rotating, seconds: 60, needs: [chromium, netns] }
  interface/setup: { tier: rotating, seconds: 68, needs: [chromium, netns, postgresql, slapd] }
  interface/snapshots: { tier: rotating, seconds: 25, needs: [chromium, curl, netns, postgresql] }
  interface/start-page: { tier: rotating, seconds: 50, needs: [chromium, netns, postgresql] }
  interface/tasks: { tier: rotating, seconds: 75, needs: [chromium, curl, netns] }
  interface/tools: { tier: rotating, seconds: 56, needs: [chromium, netns] }
  interface/tries: { tier: rotating, seconds: 16, needs: [chromium, netns, slapd] }
  interface/walk: { tier: rotating, seconds: 240, needs: [chromium, netns] }

  kit/dev: { tier: rotating, seconds: 80, needs: [chromium, netns] }
  kit/faults: { tier: rotating, seconds: 62 }
  kit/generator: { tier: rotating, seconds: 70 }
  kit/import-cycles: { tier: fast, seconds: 1 }
  kit/isolated-tasks: { tier: fast, seconds: 1 }
  kit/lint-rules: { tier: rotating, seconds: 9, needs: [history] }
  kit/manifest: { tier: fast, seconds: 4 }
  kit/outside: { tier: rotating, seconds: 51 }
  kit/planted: { tier: fast, seconds: 1 }
  kit/planted-faults-1: { tier: rotating, seconds: 260, run: tools/test/planted/run.mjs --shard=1/4 }
  kit/planted-faults-2: { tier: rotating, seconds: 260, run: tools/test/planted/run.mjs --shard=2/4 }
  kit/planted-faults-3: { tier: rotating, seconds: 260, run: tools/test/planted/run.mjs --shard=3/4 }
  kit/planted-faults-4: { tier: rotating, seconds: 260, run: tools/test/planted/run.mjs --shard=4/4 }
  kit/protocols: { tier: rotating, seconds: 20 }
  kit/releasing: { tier: rotating, seconds: 4, needs: [actionlint, history] }
  kit/set-up: { tier: fast, seconds: 1 }
  kit/test-run: { tier: fast, seconds: 3 }
  kit/writing-an-engine: { tier: rotating, seconds: 72 }

  kubernetes/admission: { tier: rotating, seconds: 23, needs: [kubernetes] }
  kubernetes/chart-defaults: { tier: rotating, seconds: 20, needs: [history, kubernetes] }
  kubernetes/container: { tier: rotating, seconds: 4 }
  kubernetes/csi: { tier: rotating, seconds: 29, needs: [go, image, kubernetes, redis] }
  kubernetes/csi-provider: { tier: rotating, seconds: 4, needs: [go] }
  kubernetes/guide: { tier: rotating, seconds: 60, needs: [image, kubernetes] }
  kubernetes/helm: { tier: rotating, seconds: 139, needs: [image, kubernetes, micromamba] }
  kubernetes/injector: { tier: rotating, seconds: 18, needs: [image, kubernetes] }
  kubernetes/kubelet: { tier: rotating, seconds: 3 }
  kubernetes/load: { tier: rotating, seconds: 170, needs: [image, kubernetes] }
  kubernetes/operator: { tier: rotating, seconds: 138, needs: [image, kubernetes] }
  kubernetes/plugins: { tier: rotating, seconds: 40, needs: [go-plugins, image, kubernetes] }
  kubernetes/replication: { tier: rotating, seconds: 44, needs: [image, kubernetes] }
  kubernetes/rights: { tier: rotating, seconds: 44, needs: [image, kubernetes] }
  kubernetes/seal-key: { tier: rotating, seconds: 60, needs: [history, image, kubernetes] }
  kubernetes/startup-probes: { tier: rotating, seconds: 2, needs: [kubernetes] }

  namespaces/*: { tier: rotating, seconds: 11, needs: [oathtool] }

  operations/*: { tier: rotating, seconds: 14, needs: [curl, openssl, procps, python, root] }
  operations/containers: { tier: rotating, seconds: 50, needs: [image] }
  operations/generated-docs: { tier: core, seconds: 9 }
  operations/heap-options: { tier: fast, seconds: 1 }
  operations/install: { tier: rotating, seconds: 185, needs: [curl, git, ip, openssl, root] }
  operations/monitoring: { tier: rotating, seconds: 28, needs: [prometheus] }
  operations/node-runtime: { tier: rotating, seconds: 60, needs: [curl, openssl] }
  operations/npm-start: { tier: rotating, seconds: 78 }
  operations/npm-versions: { tier: rotating, seconds: 470, needs: [git] }
  operations/open-telemetry: { tier: rotating, seconds: 44, needs: [postgresql, python, slapd] }
  operations/other-platforms:
    tier: rotating
    seconds: 136
    needs: [python, qemu]
    env: { COFFER_PLATFORMS: linux-arm64 }
  operations/outbound: { tier: rotating, seconds: 21, needs: [tinyproxy] }
  operations/production-cluster: { tier: rotating, seconds: 62, needs: [curl, ip, openssl, root] }
  operations/recovery-mode: { tier: rotating, seconds: 44, needs: [postgresql] }
  operations/reference: { tier: optional, seconds: 20, needs: [openbao] }
  operations/package-upgrade: { tier: rotating, seconds: 120, needs: [curl, root] }
  operations/release: { tier: rotating, seconds: 80, needs: [root, softhsm, systemd] }
  operations/syslog: { tier: rotating, seconds: 4, needs: [root, rsyslog] }

  pki/acme: { tier: rotating, seconds: 128, needs: [acme-clients, openssl] }
  pki/acme-client: { tier: rotating, seconds: 21, needs: [knot] }
  pki/est: { tier: rotating, seconds: 38, needs: [openssl, strongswan] }
  pki/linters: { tier: rotating, seconds: 15, needs: [curl, go, openssl, python] }
  pki/linters-long:
    tier: rotating
    seconds: 377
    needs: [acme-clients, go, java, knot, openssl, python, strongswan]
    env: { COFFER_LINT_ALL: dist/linted-certificates }
  pki/post-quantum: { tier: rotating, seconds: 8, needs: [micromamba, openssl] }
  pki/scep:
    { tier: rotating, seconds: 50, needs: [certmonger, netns, openssl, scepclient, strongswan, strongswan-curl] }

  platforms/linux: { tier: rotating, seconds: 105, needs: [openssl] }
  platforms/wine: { tier: rotating, seconds: 190, needs: [netns, openssl, wine] }

  plugins/*: { tier: rotating, seconds: 34, needs: [go-plugins] }
  plugins/conditional-writes: { tier: rotating, seconds: 10 }
  plugins/deleted-roles: { tier: rotating, seconds: 15 }
  plugins/faults: { tier: rotating, seconds: 62, needs: [go-plugins] }
  plugins/features: { tier: rotating, seconds: 25, needs: [go-plugins, oathtool, openssl] }
  plugins/google: { tier: rotating, seconds: 28, needs: [google-plugin, netns] }
  plugins/key-pairs: { tier: rotating, seconds: 18, needs: [go-plugins, netns] }
  plugins/published: { tier: rotating, seconds: 12, needs: [go-plugins, redis] }
  plugins/restored-copy: { tier: rotating, seconds: 15 }
  plugins/soak: { tier: rotating, seconds: 150, cores: 0.75, needs: [go-plugins], run: e2e/plugins/soak.mjs }

  releases/changed-objects: { tier: rotating, seconds: 16, needs: [netns, openssl, releases, vault] }
  releases/former-grants: { tier: rotating, seconds: 15, needs: [releases] }
  releases/full-stop: { tier: rotating, seconds: 90, needs: [history, postgresql] }
  releases/requests: { tier: rotating, seconds: 306, needs: [mariadb, netns, postgresql, releases, slapd] }
  releases/restore-before-rollback: { tier: rotating, seconds: 20, needs: [releases] }
  releases/rollback: { tier: rotating, seconds: 140, needs: [postgresql, releases] }
  releases/rolling-upgrade: { tier: rotating, seconds: 51, cores: all, needs: [releases] }
  releases/surface: { tier: core, seconds: 14 }
  releases/tallies: { tier: rotating, seconds: 90, needs: [releases] }
  releases/terraform:
    tier: rotating
    seconds: 134
    needs: [influxdb, mariadb, moto, netns, openssl, postgresql, rabbitmq, redis, releases, slapd, vault]
  releases/cloud-leases: { tier: rotating, seconds: 120, cores: 0.5, needs: [netns, releases] }
  releases/unsupported-members: { tier: rotating, seconds: 95, needs: [history] }
  releases/upgrades: { tier: rotating, seconds: 200, cores: all, needs: [releases] }
  releases/withdrawn-access: { tier: rotating, seconds: 15, needs: [releases] }

  replication/*: { tier: rotating, seconds: 23 }
  replication/disaster: { tier: rotating, seconds: 67, needs: [postgresql] }
  replication/disks: { tier: rotating, seconds: 40, needs: [root] }
  replication/lost-writes: { tier: rotating, seconds: 50, needs: [curl, postgresql] }
  replication/switchovers: { tier: rotating, seconds: 31, run: e2e/replication/switchovers.mjs }
  replication/waits: { tier: rotating, seconds: 30, needs: [postgresql] }
  replication/webhook-owner: { tier: rotating, seconds: 8, needs: [netns] }

  seals/auto-unseal: { tier: rotating, seconds: 49, needs: [moto, netns] }
  seals/behind-proxy: { tier: rotating, seconds: 20, needs: [netns, tinyproxy] }
  seals/cloud-seals: { tier: rotating, seconds: 35, needs: [netns] }
  seals/hsm-seal: { tier: rotating, seconds: 24, needs: [softhsm] }
  seals/managed-keys: { tier: rotating, seconds: 33, needs: [openssl, softhsm] }
  seals/missing-hsm: { tier: rotating, seconds: 35, needs: [softhsm] }
  seals/opencryptoki: { tier: rotating, seconds: 55, needs: [opencryptoki, root] }
  seals/seal-lost: { tier: rotating, seconds: 34 }
  seals/stale-pin: { tier: rotating, seconds: 120, needs: [opencryptoki, pkcs11-compiler, root] }

  security/*: { tier: rotating, seconds: 16, needs: [openssl, root] }
  security/active-directory: { tier: rotating, seconds: 50, needs: [root, samba] }
  security/dear-certificates: { tier: rotating, seconds: 8, needs: [curl, openssl] }
  security/directory-logins: { tier: rotating, seconds: 23, cores: all, needs: [slapd] }
  security/fips: { tier: rotating, seconds: 28, needs: [debootstrap, micromamba, openssl, root] }
  security/gitleaks: { tier: rotating, seconds: 15, needs: [go] }
  security/ignored-protections: { tier: rotating, seconds: 25, needs: [releases] }
  security/input-sweep: { tier: rotating, seconds: 71, needs: [netns, releases], run: e2e/security/input-sweep/run.mjs }
  security/known-classes: { tier: rotating, seconds: 61 }
  security/parsers: { tier: rotating, seconds: 16, needs: [openssl, ssh] }
  security/schemathesis: { tier: rotating, seconds: 54, needs: [python] }
  security/standby-rules: { tier: fast, seconds: 5 }
  security/storage-not-trusted: { tier: rotating, seconds: 74, needs: [etcd, faketime, postgresql] }
  security/wycheproof: { tier: rotating, seconds: 37, needs: [python], skips: [COFFER_WYCHEPROOF] }
  security/x509-limbo: { tier: optional, seconds: 20, needs: [limbo] }

  simulation/quick: { tier: fast, seconds: 11, run: e2e/simulation/run.mjs --seed=57 --seeds=1 --length=40 --shrink=30 }
  simulation/search: { tier: rotating, seconds: 140, run: e2e/simulation/run.mjs --seed=2 --seeds=5 }
  simulation/real: { tier: rotating, seconds: 60, needs: [postgresql] }
  simulation/table: { tier: fast, seconds: 6 }

  snapshots/beside-source: { tier: rotating, seconds: 60, needs: [mariadb, postgresql] }
  snapshots/clouds: { tier: rotating, seconds: 14, needs: [azurite, netns] }
  snapshots/damage: { tier: rotating, seconds: 30, needs: [netns, vault] }
  snapshots/forced-restore: { tier: rotating, seconds: 25, needs: [netns, vault] }
  snapshots/hold: { tier: rotating, seconds: 28, needs: [postgresql] }
  snapshots/interrupted-schedules: { tier: rotating, seconds: 20, needs: [netns] }
  snapshots/large-difference: { tier: rotating, seconds: 110, cores: all }
  snapshots/outside-world: { tier: rotating, seconds: 25, needs: [postgresql] }
  snapshots/repeat-revocations: { tier: rotating, seconds: 60 }
  snapshots/restore: { tier: rotating, seconds: 87 }
  snapshots/restore-authority: { tier: rotating, seconds: 56 }
  snapshots/restore-seals: { tier: rotating, seconds: 67 }
  snapshots/s3: { tier: rotating, seconds: 14, needs: [moto, netns] }
  snapshots/verify: { tier: rotating, seconds: 14 }

  storage/*: { tier: rotating, seconds: 23, needs: [postgresql] }
  storage/consul: { tier: rotating, seconds: 48, needs: [consul] }
  storage/downgrade: { tier: rotating, seconds: 28, needs: [etcd, postgresql] }
  storage/dynamodb: { tier: rotating, seconds: 32, cores: all, needs: [moto, netns] }
  storage/etcd: { tier: rotating, seconds: 38, needs: [etcd] }
  storage/etcd-cluster: { tier: rotating, seconds: 20, needs: [etcd] }
  storage/faults-on-consul:
    tier: rotating
    seconds: 105
    needs: [consul, netns]
    run: e2e/storage/faults/run.mjs --storage=consul --seed=1
  storage/faults-on-dynamodb:
    tier: rotating
    seconds: 148
    needs: [moto, netns]
    run: e2e/storage/faults/run.mjs --storage=dynamodb --seed=1
  storage/faults-on-etcd:
    tier: rotating
    seconds: 103
    needs: [etcd, netns]
    run: e2e/storage/faults/run.mjs --storage=etcd --seed=1
  storage/faults-on-kubernetes:
    tier: rotating
    seconds: 138
    needs: [etcd, kubernetes, netns]
    run: e2e/storage/faults/run.mjs --storage=kubernetes --seed=1
  storage/faults-on-postgresql:
    tier: rotating
    seconds: 97
    needs: [netns, pgbouncer, postgresql]
    run: e2e/storage/faults/run.mjs --storage=postgresql --seed=1
  storage/ha-storage: { tier: rotating, seconds: 16, needs: [etcd, postgresql] }
  storage/migrate: { tier: rotating, seconds: 100, needs: [consul, etcd, moto, netns, postgresql] }
  storage/rounds-on-postgresql:
    tier: rotating
    seconds: 18
    needs: [postgresql]
    run: e2e/chaos/run.mjs --storage=postgresql --rounds=2 --seed=102

  sync/*: { tier: rotating, seconds: 21, needs: [netns] }
  sync/counterparts: { tier: rotating, seconds: 12, needs: [moto, netns, sync-clients] }
  sync/errors: { tier: rotating, seconds: 38, cores: 0.5, needs: [netns] }
  sync/failover: { tier: rotating, seconds: 300, needs: [netns] }
  sync/static-role: { tier: rotating, seconds: 6, needs: [netns, postgresql] }
  sync/terraform: { tier: rotating, seconds: 25, needs: [netns, vault] }

  vault/*: { tier: rotating, seconds: 26, needs: [netns, vault] }
  vault/after-import-pki: { tier: rotating, seconds: 80, needs: [go, java, netns, openssl, vault] }
  vault/after-import:
    tier: rotating
    seconds: 120
    needs: [netns, oathtool, openssl, postgresql, releases, slapd, ssh, sshd, vault]
  vault/azure-engine: { tier: rotating, seconds: 185, needs: [netns, vault] }
  vault/azure-failover: { tier: rotating, seconds: 190, needs: [netns] }
  vault/catalog-templates: { tier: rotating, seconds: 7, needs: [consul, netns, vault] }
  vault/cloud-credentials: { tier: rotating, seconds: 60, needs: [netns, openssl] }
  vault/cloud-logins: { tier: rotating, seconds: 35, needs: [freeradius, netns, slapd, vault] }
  vault/completion: { tier: rotating, seconds: 25, needs: [netns, shells, vault] }
  vault/cut-over: { tier: rotating, seconds: 54, needs: [hvac, netns, postgresql, vault] }
  vault/alternating-users:
    { tier: rotating, seconds: 130, cores: 0.5, needs: [mariadb, netns, postgresql, slapd, vault] }
  vault/database-drivers: { tier: rotating, seconds: 26, needs: [mongodb, netns, vault] }
  vault/import-auth: { tier: rotating, seconds: 72, needs: [freeradius, netns, openssl, slapd, vault] }
  vault/import-beside-source: { tier: rotating, seconds: 35, needs: [mariadb, netns, postgresql, vault] }
  vault/import-catch-up: { tier: rotating, seconds: 150, needs: [netns, vault] }
  vault/import-engines:
    tier: rotating
    seconds: 93
    needs: [consul, kubernetes, moto, netns, openssl, postgresql, rabbitmq, slapd, vault]
  vault/import-left-behind: { tier: rotating, seconds: 45, needs: [go-plugins, netns, vault] }
  vault/import-plugins: { tier: rotating, seconds: 25, needs: [go-plugins, netns, vault] }
  vault/mfa-providers: { tier: rotating, seconds: 64, needs: [freeradius, netns, oathtool, slapd, vault] }
  vault/cloud-restore: { tier: rotating, seconds: 170, cores: 0.5, needs: [netns] }
  vault/gcp-failover: { tier: rotating, seconds: 60, needs: [netns] }
  vault/gcp-new-organization: { tier: rotating, seconds: 100, cores: 0.5, needs: [netns, vault] }
  vault/nomad: { tier: rotating, seconds: 10, needs: [freeradius, netns, nomad, slapd, vault] }
  vault/plugins: { tier: rotating, seconds: 75, needs: [go-plugins, netns, vault] }
  vault/predicted-stops: { tier: rotating, seconds: 10, needs: [netns, postgresql, vault] }
  vault/reapplied-config: { tier: rotating, seconds: 38, needs: [moto, netns, postgresql, slapd, vault] }
  vault/run: { tier: rotating, seconds: 70, needs: [netns, postgresql, vault] }
  vault/second-run: { tier: rotating, seconds: 110, needs: [mariadb, netns, postgresql, slapd, vault] }
  vault/surface: { tier: rotating, seconds: 89, needs: [netns, vault] }
  vault/terraform:
    tier: rotating
    seconds: 101
    cores: all
    needs: [influxdb, mariadb, moto, netns, openssl, postgresql, rabbitmq, redis, slapd, softhsm, vault]
  vault/terraform-aws: { tier: rotating, seconds: 40, needs: [moto, netns, vault] }
  vault/terraform-destroy: { tier: rotating, seconds: 40, needs: [netns, postgresql, vault] }
  vault/terraform-export: { tier: rotating, seconds: 60, needs: [netns, vault] }
  vault/typescript-plugin: { tier: rotating, seconds: 94, needs: [netns, root, vault] }
