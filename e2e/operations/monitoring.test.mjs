/** Dashboards and alarms that people have for Vault, with a real Prometheus. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, freePort, root } from '../harness/program.mjs';
import { isInstalled, startPrometheus } from './prometheus.mjs';

/** The alarms of the document (e2e/document), which wait for no minutes here. */
const DOCUMENT_RULES = {
  groups: [
    {
      name: 'vault.rules',
      rules: [
        { alert: 'VaultDown', expr: 'up{job="vault"} == 0' },
        { alert: 'VaultSealed', expr: 'vault_core_unsealed == 0' },
        { alert: 'VaultHighRequestLatency', expr: 'vault_core_handle_request{quantile="0.99"} > 1' },
        { alert: 'VaultLeadershipChange', expr: 'increase(vault_core_leadership_lost_count[1h]) > 0' },
      ],
    },
  ],
};

/** All that a public dashboard for Vault asks for: its overview of a cluster. */
const DASHBOARD_NAMES = `
  up process_cpu_seconds_total process_max_fds process_open_fds process_resident_memory_bytes
  vault_audit_log_request_count vault_audit_log_request_failure vault_audit_log_response_count
  vault_audit_log_response_failure vault_autopilot_failure_tolerance vault_autopilot_healthy
  vault_autopilot_node_healthy{node_id!=""} vault_cache_hit vault_core_active{cluster!=""}
  vault_core_handle_login_request_count vault_core_handle_request{quantile="0.5"}
  vault_core_handle_request{quantile="0.99"} vault_core_handle_request_count vault_core_in_flight_requests{cluster!=""}
  vault_core_leadership_lost_count vault_core_mount_table_num_entries{type="auth",local="false"}
  vault_core_mount_table_size{type="logical",local="false"} vault_core_replication_dr_primary
  vault_core_replication_dr_secondary vault_core_replication_performance_primary
  vault_core_replication_performance_secondary vault_core_response_status_code{type="2xx"}
  vault_core_response_status_code{type="4xx"} vault_core_step_down_count vault_core_unsealed{cluster!=""}
  vault_expire_num_irrevocable_leases vault_expire_num_leases vault_raft_apply vault_raft_commitTime{quantile="0.99"}
  vault_raft_storage_bolt_freelist_free_pages{database!=""} vault_raft_storage_bolt_page_bytes_allocated
  vault_raft_storage_bolt_write_count vault_raft_storage_bolt_write_time
  vault_raft_storage_stats_applied_index{peer_id!=""} vault_raft_storage_stats_commit_index
  vault_raft_storage_stats_fsm_pending vault_runtime_alloc_bytes vault_runtime_num_goroutines vault_runtime_sys_bytes
  vault_token_count_by_auth{auth_method="userpass",namespace="root"} vault_token_creation{auth_method="userpass"}
  vault_token_lookup_count vault_token_store_count`
  .trim()
  .split(/\s+/);

describe('a cluster that Prometheus watches', { skip: !isInstalled && 'needs prometheus' }, () => {
  let cluster;
  let node;
  let prometheus;
  before(async () => {
    const port = await freePort();
    cluster = await Cluster.start({
      nodes: 1,
      settings: `listener "tcp" {
  address = "127.0.0.1:${port}"
  tls_disable = true
  telemetry { unauthenticated_metrics_access = true }
}
`,
    });
    [node] = cluster.nodes;
    prometheus = await startPrometheus([`127.0.0.1:${port}`], DOCUMENT_RULES);
  });
  after(async () => {
    await prometheus?.stop();
    await cluster?.stop();
  });
  const fires = (name) => eventually(name, async () => (await prometheus.firing()).includes(name));

  it('has data for all that a public dashboard asks for, after a moment of use', async () => {
    const use = (method, path, body) => cluster.request(node, method, path, { body });
    await use('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    await use('POST', 'sys/auth/userpass', { type: 'userpass' });
    await use('POST', 'auth/userpass/users/ann', { password: 'p' });
    assert.equal((await use('POST', 'auth/userpass/login/ann', { password: 'p' })).status, 200);
    await cluster.mountKv();
    await use('PUT', 'kv/a', { a: 'b' });
    assert.equal((await use('GET', 'kv/missing')).status, 404);
    const lacks = async () => {
      const found = await Promise.all(DASHBOARD_NAMES.map((name) => prometheus.query(name)));
      return DASHBOARD_NAMES.filter((_, index) => found[index].length === 0);
    };
    await eventually('all metrics', async () => {
      const missing = await lacks();
      if (missing.length > 0) throw new Error(`nothing for ${missing.join(' ')}`);
      return true;
    });
  });

  it('tells the age of its log, and failures from 0', async () => {
    for (const text of ['vault_raft_leader_oldestLogAge > 0', 'vault_core_response_status_code{code="500"} == 0'])
      await eventually(text, async () => (await prometheus.query(text)).length === 1);
  });

  it('tells what Raft does', async () => {
    const timed = ['leader_dispatchLog', 'commitTime', 'fsm_apply'].map((name) => `vault_raft_${name}_count > 0`);
    for (const text of [...timed, 'vault_raft_state_leader > 0'])
      await eventually(text, async () => (await prometheus.query(text)).length === 1);
  });

  it('has data for each query of our own dashboard', async () => {
    const { panels } = JSON.parse(readFileSync(join(root, 'deploy/monitoring/dashboard.json'), 'utf8'));
    const queries = panels
      .flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))
      .map((text) => text.replace(/\$(job|instance)/g, '.*').replaceAll('$__rate_interval', '1m'))
      // one listener without TLS, no rate limit, and no second cluster
      .filter((text) => !/certificate_expiration|rate_limit_violation|replication_dr/.test(text));
    assert.ok(queries.length > 20);
    await eventually('all queries', async () => {
      for (const text of queries)
        if ((await prometheus.query(text)).length === 0) throw new Error(`nothing for ${text}`);
      return true;
    });
  });

  /** Waits until the dashboard's first panel shows a condition. */
  function shows(code) {
    const { panels } = JSON.parse(readFileSync(join(root, 'deploy/monitoring/dashboard.json'), 'utf8'));
    const text = panels[0].targets[0].expr.replaceAll('$job', '.*');
    return eventually(code, async () => (await prometheus.query(text)).some(({ metric }) => metric.code === code));
  }

  it('sets off each alarm of the document by what it is for', async () => {
    // milliseconds, as in Vault: what took longer than one of them is slow to this rule
    await fires('VaultHighRequestLatency');
    assert.deepEqual(
      (await prometheus.firing()).filter((name) => name !== 'VaultHighRequestLatency'),
      [],
    );
    assert.equal((await cluster.request(node, 'PUT', 'sys/seal')).status, 204);
    await fires('VaultSealed');
    await fires('VaultLeadershipChange');
    await shows('node-sealed');
    await cluster.kill(node);
    await fires('VaultDown');
    await shows('node-unreachable');
  });
});

describe('the rules that we ship', { skip: !isInstalled && 'needs prometheus' }, () => {
  it('are good, and fire when they should', () => {
    const folder = join(root, 'deploy/monitoring');
    for (const args of [
      ['check', 'rules', 'alerts.yaml'],
      ['test', 'rules', 'alerts.test.yaml'],
    ]) {
      const { status, stdout, stderr } = spawnSync('promtool', args, { cwd: folder, encoding: 'utf8' });
      assert.equal(status, 0, stdout + stderr);
    }
    const names = (file, pattern) =>
      new Set([...readFileSync(join(folder, file), 'utf8').matchAll(pattern)].map(([, name]) => name));
    assert.deepEqual(
      names('alerts.test.yaml', /alertname: (\w+)\s+exp_alerts:/g),
      names('alerts.yaml', /alert: (\w+)/g),
    );
  });
});
