import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigError, plainValue, parseHcl } from '@coffer/hcl';
import { hostsWithoutTlsFrom } from './hosts-without-tls.ts';
import { loadServerConfig, parseServerConfig } from './load-server-config.ts';
import type { ServerConfig } from './server-config.ts';

const LISTENER = 'listener "tcp" { tls_disable = true }\n';
const STORAGE = 'storage "inmem" {}\n';

const testdata = (name: string): string => readFileSync(join(import.meta.dirname, '../../testdata', name), 'utf8');
const parse = (text: string): ServerConfig => parseServerConfig(text, 'f.hcl');
/** With a storage and a listener, behind the text, so that its positions stay. */
const top = (text: string): ServerConfig => parse(`${text}\n${STORAGE}${LISTENER}`);
const raft = (text: string): ServerConfig => parse(`storage "raft" { path = "/data"\n${text} }\n${LISTENER}`);
const notes = (config: ServerConfig): readonly string[] =>
  config.notes.map(({ key, kind, position: { line, column } }) => `${String(line)}:${String(column)} ${kind} ${key}`);

function complaint(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error('nothing was refused');
}

describe('the examples', () => {
  it('loads what a container gets: both backend and storage, in JSON', () => {
    const config = parseServerConfig(testdata('local-config.json'), 'local.json');
    expect(config).toMatchObject({
      storage: { kind: 'raft', path: '/vault/data', nodeId: 'vault-1' },
      listeners: [{ address: '0.0.0.0:8200' }],
      ui: true,
      clusterAddr: 'https://vault:8201',
      apiAddr: 'http://vault:8200',
    });
    expect(config.listeners[0]?.tls).toBeUndefined();
    expect(notes(config)).toEqual(['2:3 not-in-effect backend']);
  });

  it('loads the production example', () => {
    const config = parse(testdata('production.hcl'));
    const consul = { kind: 'consul', path: 'vault/', address: 'consul.service.consul:8500', scheme: 'https' };
    expect(config).toMatchObject({
      storage: { ...consul, token: 'vault-consul-token', tlsMinVersion: 'TLSv1.2', tlsSkipVerify: false },
      haStorage: consul,
      clusterName: 'vault-prod',
      clusterAddr: 'https://vault-1.vault.svc.cluster.local:8201',
      apiAddr: 'https://vault-1.vault.svc.cluster.local:8200',
      logLevel: 'info',
      logFormat: 'json',
      rawStorageEndpoint: false,
      listeners: [
        {
          address: '0.0.0.0:8200',
          clusterAddress: '0.0.0.0:8201',
          tls: {
            certFile: '/vault/tls/vault.pem',
            clientCaFile: '/vault/tls/ca.pem',
            minVersion: 'TLSv1.2',
            ciphers: 'ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES256-GCM-SHA384',
            clientCertificates: 'when-wanted',
          },
        },
      ],
    });
    expect(config.notes.map(({ key, kind }) => `${kind} ${key}`)).toEqual([
      'not-in-effect disable_performance_standby',
      'not-in-effect license_path',
    ]);
    expect(config.entropy).toMatchObject({ sealName: undefined, at: { position: { line: 93 } } });
  });

  it('reads the policies and the agent', () => {
    expect(parseHcl(testdata('policies.hcl')).items.filter(({ key }) => key === 'path')).toHaveLength(16);
    const agent = parseHcl(testdata('agent.hcl')).items;
    const valuesOf = (name: string) => agent.filter(({ key }) => key === name).map(({ value }) => plainValue(value));
    expect(valuesOf('pid_file')).toEqual(['./pidfile']);
    expect(valuesOf('template')).toContainEqual(expect.objectContaining({ perms: 0o600 }));
  });
});

describe('the top of a file', () => {
  it('has defaults', () => {
    expect(top('')).toEqual({
      storage: { kind: 'inmem' },
      seals: [],
      listeners: [{ address: '127.0.0.1:8200' }],
      seeds: [],
      ui: false,
      cacheDisabled: false,
      rawStorageEndpoint: false,
      notes: [],
    });
  });

  it('is as lenient as Vault about numbers and switches', () => {
    const config = top('ui = "true"\ndisable_cache = 1\ndefault_lease_ttl = "30d"\nmax_lease_ttl = 3600\n');
    expect(config).toMatchObject({ ui: true, cacheDisabled: true });
    expect(config).toMatchObject({ defaultLeaseTtlSeconds: 2_592_000, maxLeaseTtlSeconds: 3600 });
  });

  it('reads the database hosts that need no TLS', () => {
    const hosts = ['db', '*.svc.cluster.local', '10.0.0.0/8', '192.0.2.1', 'fd00::/8', '*'];
    expect(top(`database_hosts_without_tls = ${JSON.stringify(hosts)}`)).toMatchObject({ hostsWithoutTls: hosts });
    expect(hostsWithoutTlsFrom({ COFFER_DATABASE_HOSTS_WITHOUT_TLS: 'db, 10.0.0.0/8' })).toEqual(['db', '10.0.0.0/8']);
  });

  it.each(['db:3306', 'mysql://db', '10.0.0', '10.0.0.0/33', 'db*', '*.1', ''])(
    'rejects the database host "%s"',
    (host) => {
      expect(() => top(`database_hosts_without_tls = ["${host}"]`)).toThrow(
        'database_hosts_without_tls: expected a host',
      );
    },
  );

  it('lets namespaces act as the node only where it says so', () => {
    const name = 'namespaces_use_node_identity';
    expect(top(`${name} = true`)).toMatchObject({ namespacesUseNodeIdentity: true, notes: [] });
    expect(top(`${name} = false`).namespacesUseNodeIdentity).toBe(false);
  });

  it('notes with their place what is unknown, and what is known and does nothing', () => {
    const config = top('ui = true\nfrobnicate = 1\n  audit {}\nplugin "a" {}\nplugin "b" {}');
    expect(notes(config)).toEqual([
      '3:3 not-in-effect audit',
      '4:1 not-in-effect plugin',
      '5:1 not-in-effect plugin',
      '2:1 unknown frobnicate',
    ]);
  });

  it('says what seals do beside unsealing', () => {
    const config = top('disable_sealwrap = true\nentropy "seal" {\n  mode = "augmentation"\n  seal_name = "hsm"\n}');
    expect(config).toMatchObject({ sealWrapDisabled: true, entropy: { sealName: 'hsm' }, notes: [] });
  });

  it('has nothing to say about memory that is not to be locked', () => {
    expect(notes(top('disable_mlock = true'))).toEqual([]);
    expect(notes(top('disable_mlock = "false"'))).toEqual(['1:1 not-in-effect disable_mlock']);
  });

  it.each([
    ['ui = "maybe"', '1:6: ui: expected true or false'],
    ['ui = 2', '1:6: ui: expected true or false'],
    ['ui = true\nui = false', '2:1: ui is already set in line 1'],
    ['default_lease_ttl = "1w"', '1:21: default_lease_ttl: expected a duration such as "30s" or "768h"'],
    ['cluster_authority_ttl = "4s"', '1:25: cluster_authority_ttl: expected "5s" to "87600h"'],
    ['cluster_authority_ttl = "4000d"', '1:25: cluster_authority_ttl: expected "5s" to "87600h"'],
    ['max_lease_ttl = "-1h"', '1:17: max_lease_ttl: expected a duration such as "30s" or "768h"'],
    ['cluster_name = []', '1:16: cluster_name: expected a string'],
    ['log_format = "xml"', '1:14: log_format: expected one of standard, json'],
    [
      'log_level = "loud"',
      '1:13: log_level: expected one of trace, debug, info, notice, warn, warning, error, err, off',
    ],
    ['api_addr = "http://:8200"', '1:12: api_addr: expected an address such as "https://10.0.0.1:8200"'],
    ['cluster_addr = "https://a:99999"', '1:16: cluster_addr: expected an address such as "https://10.0.0.1:8200"'],
    ['cluster_addr = "https://u:p@a"', '1:16: cluster_addr: expected an address such as "https://10.0.0.1:8200"'],
    // Known and not in effect is no reason to let a mistake pass.
    ['log_rotate_bytes = "many"', '1:20: log_rotate_bytes: expected an integer from 0 up'],
    ['seal = "awskms"', '1:1: seal: expected a block: seal { … }'],
    [
      'seal "shamir" { disabled = true }',
      '1:1: seal "shamir" cannot be disabled: to migrate to auto-unseal, add the new seal block',
    ],
    ['seal "static" { priority = 0 }', '1:28: priority: expected an integer from 1 to 1000'],
    [
      'seal "static" { disabled = true }\nseal "static" {}',
      '2:1: seal "static": expected a unique name: another seal is also named "static"',
    ],
    [
      'seal "static" {}\nseal "transit" {}',
      '2:1: seal "transit": expected one seal only. Set disabled = "true" on the old seal to migrate, or enable_multiseal = true',
    ],
    [
      'enable_multiseal = true\nseal "static" {}\nseal "transit" {}',
      '3:1: seal "transit": expected a unique priority: the seal with the lowest is tried first',
    ],
    ['entropy "seal" {}', '1:16: entropy "seal": mode: expected "augmentation"'],
    ['entropy "seal" { mode = "all" }', '1:25: entropy "seal": mode: expected "augmentation"'],
    [
      'entropy "seal" {\n mode = "augmentation"\n seal = "a"\n}',
      '3:2: entropy "seal": unknown setting seal: expected mode or seal_name',
    ],
    ['entropy "moon" {}', '1:1: entropy "moon": expected entropy "seal"'],
    ['experiments = [1]', '1:16: experiments: expected strings'],
    ['storage "inmem" {}', '2:1: expected one storage block only'],
    ['storage {}', '1:1: storage: expected a type: storage "…" { … }'],
    ['storage { inmem = 1 }', '1:11: storage: expected a block: storage "inmem" { … }'],
    ['listener "udp" {}', '1:1: listener "udp": expected listener "tcp" or "unix"'],
    ['listener = 1', '1:1: listener: expected a block: listener { … }'],
  ])('refuses %j, saying where and what was expected', (text, expected) => {
    expect(complaint(() => top(text))).toBe(`f.hcl:${expected}`);
  });

  it.each([
    ['storage "raft" {}', '1:16: storage "raft": expected path, the data directory'],
    [
      'storage "floppy" {}',
      '1:1: storage "floppy" is not known: expected one of "raft", "file", "postgresql", "etcd", "consul", "dynamodb", "kubernetes", "inmem"',
    ],
    [
      'storage "s3" { bucket = "a" }',
      '1:1: storage "s3" is not available: expected one of "raft", "file", "postgresql", "etcd", "consul", "dynamodb", "kubernetes", "inmem". To move its data, run "coffer operator import" against the running Vault (docs/getting-started/migrate-from-vault.md)',
    ],
  ])('refuses %j, saying why', (text, expected) => {
    expect(complaint(() => parse(`${text}\n${LISTENER}`))).toBe(`f.hcl:${expected}`);
  });

  it('needs a storage and a listener', () => {
    expect(complaint(() => parse(LISTENER))).toContain('expected a storage block');
    expect(complaint(() => parse(STORAGE))).toContain('expected a listener block');
  });

  it('reads JSON with blocks as maps and as lists of maps', () => {
    const config = parse(
      '{"storage":[{"inmem":{}}],"listener":[{"tcp":{"address":":1","tls_disable":"true"}},{"tcp":[{"address":":2","tls_disable":1}]}],"ui":null}',
    );
    expect(config.listeners.map(({ address }) => address)).toEqual([':1', ':2']);
    expect(config).toMatchObject({ storage: { kind: 'inmem' }, ui: false });
  });

  it('survives names that objects have of themselves', () => {
    expect(notes(top('"__proto__" { a = 1 }\nconstructor = 1\ntoString = 2'))).toEqual([
      '1:1 unknown __proto__',
      '2:1 unknown constructor',
      '3:1 unknown toString',
    ]);
  });
});

describe('storage "raft"', () => {
  it('reads nodes to join in several blocks, with or without a slash at the end', () => {
    const config = raft(
      'node_id = 7\nretry_join { leader_api_addr = "https://a:8200/"\nleader_ca_cert_file = "/ca" }\n' +
        'retry_join { leader_api_addr = "http://b:8200"\nleader_tls_servername = "b"\nbeer = 1 }\ntrailing_logs = "10"',
    );
    expect(config.storage).toEqual({
      kind: 'raft',
      joinAsNonVoter: false,
      path: '/data',
      nodeId: '7',
      performanceMultiplier: 1,
      trailingLogs: 10,
      retryJoin: [
        { leaderApiAddr: 'https://a:8200', caCertFile: '/ca' },
        { leaderApiAddr: 'http://b:8200', tlsServername: 'b' },
      ],
    });
    expect(notes(config)).toEqual(['7:1 unknown beer']);
  });

  it('reads zone and version for autopilot, where they are not empty', () => {
    const config = raft('autopilot_redundancy_zone = "eu-west-1a"\nautopilot_upgrade_version = "1.2.3-blue.1"');
    expect(config.storage).toMatchObject({ redundancyZone: 'eu-west-1a', upgradeVersion: '1.2.3-blue.1' });
    const none = raft('autopilot_redundancy_zone = ""\nautopilot_upgrade_version = ""').storage;
    expect(Object.keys(none)).not.toEqual(expect.arrayContaining(['redundancyZone']));
    expect(Object.keys(none)).not.toEqual(expect.arrayContaining(['upgradeVersion']));
  });

  it('reads how nodes to join are found', () => {
    const config = raft(
      'retry_join { auto_join = "provider=dns name=c"\nauto_join_scheme = "http"\nauto_join_port = 1 }\nretry_join { auto_join = "provider=k8s" }\nretry_join_as_non_voter = true',
    );
    expect(config.storage).toMatchObject({
      retryJoin: [
        { autoJoin: { text: 'provider=dns name=c', scheme: 'http', port: 1 } },
        { autoJoin: { text: 'provider=k8s', scheme: 'https', port: 8200 } },
      ],
      joinAsNonVoter: true,
    });
  });

  it('reads a list of nodes to join in JSON', () => {
    const config = parse(
      '{"storage":{"raft":{"path":"/d","retry_join":[{"leader_api_addr":"https://a:1"},{"leader_api_addr":"https://b:1"}]}},"listener":{"tcp":{"tls_disable":1}}}',
    );
    expect(config.storage).toMatchObject({
      retryJoin: [{ leaderApiAddr: 'https://a:1' }, { leaderApiAddr: 'https://b:1' }],
    });
  });

  it.each([
    ['node_id = "a/b"', 'node_id: expected up to 64 letters'],
    ['node_id = "-a"', 'node_id: expected up to 64 letters'],
    ['retry_join {}', 'retry_join: expected leader_api_addr or auto_join'],
    ['retry_join { leader_api_addr = "ftp://a:8200" }', 'leader_api_addr: expected an address such as'],
    [
      'retry_join { auto_join = "provider=dns"\nleader_api_addr = "https://a:1" }',
      'retry_join: expected leader_api_addr or',
    ],
    ['retry_join { auto_join = "provider=dns"\nauto_join_scheme = "ftp" }', 'auto_join_scheme: expected http or https'],
    ['retry_join { auto_join = "provider=dns"\nauto_join_port = 0 }', 'auto_join_port: expected an integer'],
    ['autopilot_redundancy_zone = " a"', 'autopilot_redundancy_zone: expected up to 128 letters'],
    ['autopilot_redundancy_zone = "a\\nb"', 'autopilot_redundancy_zone: expected up to 128 letters'],
    ['autopilot_upgrade_version = "latest"', 'autopilot_upgrade_version: expected a semantic version'],
    ['autopilot_upgrade_version = true', 'autopilot_upgrade_version: expected'],
    ['retry_join_as_non_voter = "perhaps"', 'retry_join_as_non_voter: expected true or false'],
    ['retry_join = "a"', 'retry_join: expected a block: retry_join { … }'],
    ['performance_multiplier = 11', 'performance_multiplier: expected an integer from 0 to 10'],
    ['max_entry_size = 1', 'max_entry_size: expected an integer'],
    ['snapshot_interval = true', 'snapshot_interval: expected a duration'],
  ])('refuses %j', (text, expected) => {
    expect(complaint(() => raft(text))).toContain(`: ${expected}`);
  });
});

describe('files and folders', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-config-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  const write = (name: string, text: string | Uint8Array): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };

  it('adds files up as Vault does', () => {
    write('a.hcl', `${STORAGE}${LISTENER}ui = true\nmax_lease_ttl = "10h"\ncluster_name = "a"\napi_addr = "http://a"`);
    write(
      'b.json',
      '{"ui": false, "max_lease_ttl": "5h", "cluster_name": "b", "api_addr": "", "listener": {"tcp": {"address": ":2", "tls_disable": 1}}}',
    );
    const config = loadServerConfig([folder]);
    expect(config).toMatchObject({ ui: true, maxLeaseTtlSeconds: 36_000, clusterName: 'b', apiAddr: 'http://a' });
    expect(config.listeners.map(({ address }) => address)).toEqual(['127.0.0.1:8200', ':2']);
  });

  it('reads a folder in the order of names, and of it only .hcl and .json files', () => {
    write('2.hcl', 'cluster_name = "two"');
    write('1.json', '{"cluster_name": "one"}');
    write('0.hcl', STORAGE + LISTENER);
    for (const name of ['3.hcl~', '.#4.hcl', '5.txt', '6.hcl.bak']) write(name, 'not hcl {');
    mkdirSync(join(folder, '7.hcl'));
    // As Kubernetes mounts a ConfigMap.
    mkdirSync(join(folder, '..data'));
    write('..data/8.hcl', 'pid_file = "p"');
    symlinkSync('..data/8.hcl', join(folder, '8.hcl'));
    expect(loadServerConfig([folder])).toMatchObject({ clusterName: 'two', pidFile: 'p' });
  });

  it('lets later arguments win, and names the file of a mistake', () => {
    const one = write('one', `${STORAGE}${LISTENER}cluster_name = "one"`);
    const two = write('two', '{"cluster_name": "two"}');
    const bad = write('bad.hcl', '\nui = nope');
    expect(loadServerConfig([one, two]).clusterName).toBe('two');
    expect(loadServerConfig([two, one]).clusterName).toBe('one');
    expect(complaint(() => loadServerConfig([one, bad]))).toBe(
      `${bad}:2:6: expected a value (strings need quotes), found a word`,
    );
  });

  it('stops reading a stream at its limit', () => {
    expect(complaint(() => loadServerConfig(['/dev/zero']))).toContain('cannot be read: it is larger than 256 MiB');
  });

  it('refuses what cannot be read, and folders without a file', () => {
    expect(complaint(() => loadServerConfig([join(folder, 'none')]))).toBe(
      `${folder}/none: cannot be read: no such file or directory`,
    );
    expect(complaint(() => loadServerConfig([folder]))).toContain('expected at least one configuration file');
    const binary = write('b.hcl', new Uint8Array([0x61, 0xff, 0xfe]));
    expect(complaint(() => loadServerConfig([binary]))).toContain(`${binary}: it is not valid UTF-8`);
  });
});
