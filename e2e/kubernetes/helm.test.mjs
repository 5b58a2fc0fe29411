/** The chart, installed in a real cluster whose pods are real processes. */
import assert from 'node:assert/strict';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { commandsUnder, runInCluster } from './guide.mjs';
import { describeHelm } from './helm-versions.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { CHART, PLAIN_HTTP, Release, isReady, urlOf } from './release.mjs';

const NODES = ['vault-0', 'vault-1', 'vault-2'];
/** Those of containers, and the one that the injector gives to agents. */
const IMAGE = /(?:image: |AGENT_INJECT_VAULT_IMAGE"\n +value: )"?([^"\n]+)/g;
const WAIT_MS_MAX = 280_000;
const MODES = {
  dev: ['server.dev.enabled=true'],
  standalone: ['server.standalone.enabled=true'],
  raft: ['server.ha.enabled=true', 'server.ha.raft.enabled=true'],
  'data in Secrets': ['server.ha.enabled=true'],
  external: ['global.externalVaultAddr=https://coffer.example:8200'],
};
/** Without routes, monitors and alerts: their kinds are not those of Kubernetes itself. */
const EXTRAS = [
  ...['global.tlsDisable=false', 'server.tls.secretName=tls', 'global.image.repository=registry.example/coffer'],
  ...['server.setUp.existingSecret=keys', 'server.auditStorage.enabled=true', 'server.livenessProbe.enabled=true'],
  ...['server.ingress.enabled=true', 'server.networkPolicy.enabled=true', 'server.serviceAccount.createSecret=true'],
  ...['server.preStopSleepSeconds=20', 'server.terminationGracePeriodSeconds=45', 'server.resources.limits.cpu=2'],
  ...['server.service.publishNotReadyAddresses=true', 'ui.enabled=true', 'serverTelemetry.dashboard.enabled=true'],
  ...['injector.replicas=2', 'injector.podDisruptionBudget.maxUnavailable=1'],
  ...['csi.enabled=true', 'csi.extraArgs={--endpoint=/provider/coffer.sock}'],
];
/** Values, and the start of each warning that they cause. */
const CONFLICTS = {
  'server.dev.enabled=true,server.ha.enabled=true,server.image.tag=1,injector.image.pullPolicy=Always': [
    'server.ha.enabled has no effect, because server.dev.enabled',
    'injector.image.pullPolicy is Always',
    'server.image.tag has no effect',
  ],
  'global.externalVaultAddr=https://a.test,server.ha.enabled=true,global.image.repository=a.test/coffer:1': [
    'server.ha.enabled has no effect, because externalVaultAddr',
    'global.image gives the invalid image name',
  ],
  'server.ha.raft.enabled=true,server.tls.secretName=a,server.dataStorage.enabled=false,server.preStopSleepSeconds=30':
    [
      'server.ha.raft.enabled has no effect',
      'server.tls.secretName does not enable TLS',
      'The data is lost with each pod',
      'server.preStopSleepSeconds uses up',
    ],
  [`${MODES.raft},server.ha.raft.config=tls_cert_file = "a",server.ha.disruptionBudget.maxUnavailable=2`]: [
    'global.tlsDisable is true, but',
    'server.ha.disruptionBudget.maxUnavailable',
  ],
  'global.tlsDisable=false,server.standalone.config=tls_disable = 1,server.setUp.enabled=false,server.setUp.config=a': [
    'global.tlsDisable is false, but',
    'server.setUp.config has no effect',
  ],
  [`${MODES.raft},server.replication.service.enabled=true,server.readinessProbe.path=/v1/sys/health?standbyok=true`]: [
    'server.readinessProbe.path fails on a DR secondary',
  ],
  'server.standalone.enabled=false,global.imagePullSecrets={absent},global.image.repository=a.test:5000/b/coffer': [
    'No server is deployed',
    'global.imagePullSecrets names the Secret absent',
  ],
};

describe('the chart', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let release;

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    release = new Release(cluster);
  });
  after(() => cluster?.stop());

  it('warns of unknown values, rejects wrong ones, and takes what a chart around it passes on', async () => {
    const tried = (values) =>
      release.helm('install', 'tried', CHART, '--dry-run=client', '--disable-openapi-validation', '--set', values);
    const unknown = [
      ...['global.tlsDisabled', 'injector.leaderElector.useContainer', 'server.extraSecretEnvironmentVars[0].envname'],
      ...[
        'server.ha.replica',
        'server.ingress.hosts[0].hots',
        'server.readinessProbe.scheme',
        'server.resources.limit',
      ],
    ];
    const { code, stdout, stderr } = await tried(unknown.map((name) => `${name}=1`).join(','));
    assert.equal(code, 0, stderr);
    assert.deepEqual(stdout.split('Check their spelling:')[1].trim().split(/\s+/), unknown);
    const known = await tried([...EXTRAS, 'enabled=true', 'global.region=eu'].join(','));
    assert.equal(known.code, 0, known.stderr);
    assert.doesNotMatch(known.stdout, /WARNING/);
    assert.match((await tried('server.ha.enabled=ture')).stderr, /enabled/);
  });

  for (const major of [3, 4]) describeHelm(major, () => cluster);

  it('names values that contradict each other, invalid image names and missing pull secrets', async () => {
    for (const [values, expected] of Object.entries(CONFLICTS)) {
      const flags = ['--dry-run=server', '--disable-openapi-validation', '--set', values];
      const warnings = (await release.succeeds('install', 'tried', CHART, ...flags)).match(/(?<=^WARNING: ).+/gm);
      assert.deepEqual(
        warnings?.map((text, at) => text.slice(0, expected[at]?.length)),
        expected,
      );
    }
  });

  it('turns native sidecars off before Kubernetes 1.29', async () => {
    const renderFor = (version) => release.succeeds('template', 'vault', CHART, `--kube-version=${version}`);
    assert.match(await renderFor('1.28.9-eks-1'), /NATIVE_SIDE_CARS"\s+value: "false"/);
    assert.doesNotMatch(await renderFor('1.29.0-gke.1'), /NATIVE_SIDE_CARS/);
  });

  it('keeps a stale performance secondary ready only if asked to', async () => {
    const render = (value) =>
      release.succeeds('template', 'vault', CHART, '--set', `server.replication.readyWhileStale=${value}`);
    assert.match(await render(true), /readinessProbe:\s+httpGet:\s+path: \S+&stalecode=204/);
    assert.doesNotMatch(await render(false), /stalecode/);
  });

  it('makes the set-up Secret for a hook that reads it', async () => {
    const values = 'server.standalone.config=ui = true,server.postStart={printenv,COFFER_ADMIN_PASSWORD}';
    assert.match(
      await release.succeeds('template', 'vault', CHART, '--set', values),
      /^kind: Secret\nmetadata:\n {2}name: vault-set-up$/m,
    );
  });

  it('takes Prometheus rules as a map', async () => {
    const values = ['enabled=true', 'rules.down.alert=Down', 'rules.down.expr=up'];
    const flags = ['--set', values.map((value) => `serverTelemetry.prometheusRules.${value}`).join(',')];
    const only = ['--show-only', 'templates/prometheus-prometheusrules.yaml'];
    const { spec } = parse(await release.succeeds('template', 'vault', CHART, ...flags, ...only));
    assert.deepEqual(spec.groups[0].rules, [{ alert: 'Down', expr: 'up' }]);
  });

  for (const [mode, values] of Object.entries(MODES))
    it(`makes what the API server takes: ${mode}, alone and with all other values of the documentation`, async () => {
      for (const more of [[], EXTRAS]) {
        const flags = ['-n', 'default', '--set', [...values, ...more].join(',')];
        const rendered = await cluster.run('helm', ['template', 'dry', CHART, PLAIN_HTTP, ...flags]);
        assert.equal(rendered.code, 0, rendered.stderr);
        // The pod of `helm test` needs it.
        await eventually('the account', () =>
          cluster.must('GET', '/api/v1/namespaces/default/serviceaccounts/default'),
        );
        const dry = ['apply', '--dry-run=server', '--validate=strict', '-f', '-'];
        const { code, stderr } = await cluster.run('kubectl', dry, rendered.stdout);
        assert.equal(code, 0, stderr);
      }
    });

  it('meets the restricted Pod Security level by default, hooks included', async () => {
    const labels = { 'pod-security.kubernetes.io/warn': 'restricted' };
    await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name: 'strict', labels } } });
    await eventually('the account', () => cluster.must('GET', '/api/v1/namespaces/strict/serviceaccounts/default'));
    const plugin = `server.plugins[0].name=a,server.plugins[0].url=https://a.test/a,server.plugins[0].sha256=${'a'.repeat(64)}`;
    const flags = ['-n', 'strict', '--set', `csi.enabled=true,${plugin}`];
    const rendered = await cluster.run('helm', ['template', 'dry', CHART, PLAIN_HTTP, ...flags]);
    assert.match(rendered.stdout, /^kind: Job$/m, rendered.stderr);
    const { stderr } = await cluster.run('kubectl', ['apply', '--dry-run=server', '-f', '-'], rendered.stdout);
    // Only the CSI provider is left, with what its job needs.
    assert.match(stderr, /^Warning: would violate [^\n]*"vault-csi-provider"[^\n]*hostPath[^\n]*\n$/);
    assert.doesNotMatch(stderr, /seccomp|allowPrivilegeEscalation|"vault-agent"/);
  });

  it("keeps a pod's own seccomp profile, and the capabilities of a pod that starts as root", async () => {
    const pod = 'server.statefulSet.securityContext.pod';
    const { containers } = await podOf(
      'server-statefulset',
      `${pod}.runAsUser=0,${pod}.seccompProfile.type=Unconfined`,
    );
    assert.deepEqual(containers[0].securityContext, { allowPrivilegeEscalation: false });
  });

  it('mounts /tmp for a read-only server, unless the values do', async () => {
    const readOnly = 'server.statefulSet.securityContext.container.readOnlyRootFilesystem=true';
    const own = 'server.volumeMounts[0].name=own,server.volumeMounts[0].mountPath=/tmp/';
    for (const [values, expected] of [
      ['ui.enabled=false', []],
      [readOnly, ['coffer-tmp']],
      [`${readOnly},${own}`, ['own']],
    ]) {
      const [{ volumeMounts }] = (await podOf('server-statefulset', values)).containers;
      const names = volumeMounts.filter(({ mountPath }) => mountPath.startsWith('/tmp')).map(({ name }) => name);
      assert.deepEqual(names, expected);
    }
  });

  it('exposes only the cluster port of the active node to another cluster, and needs Raft for it', async () => {
    const values = ['server.replication.service.enabled=true'];
    values.push('server.replication.service.loadBalancerSourceRanges={192.0.2.0/24}');
    const render = (mode) => {
      const only = ['--show-only', 'templates/server-replication-service.yaml'];
      return release.helm('template', 'vault', CHART, ...only, '--set', [...MODES[mode], ...values].join(','));
    };
    const { spec } = parse((await render('raft')).stdout);
    assert.equal(spec.type, 'LoadBalancer');
    assert.deepEqual(spec.ports, [{ name: 'https-internal', port: 8201, targetPort: 8201 }]);
    assert.deepEqual(spec.loadBalancerSourceRanges, ['192.0.2.0/24']);
    assert.equal(spec.selector['vault-active'], 'true');
    assert.match((await render('dev')).stderr, /server\.replication\.service needs server\.ha\.raft\.enabled/);
  });

  it('lets injectors change no webhook but their own, and read no Secret', async () => {
    const rights = await release.succeeds(
      ...['template', 'vault', CHART, '--set', 'injector.replicas=2'],
      ...['-s', 'templates/injector-role.yaml', '-s', 'templates/injector-clusterrole.yaml'],
    );
    assert.doesNotMatch(rights, /secrets|pods/);
    assert.match(rights, /resourceNames: \[vault-agent-injector-cfg\]/);
  });

  const podOf = async (template, values) =>
    parse(await release.succeeds('template', 'vault', CHART, '-s', `templates/${template}.yaml`, '--set', values)).spec
      .template.spec;
  const variable = ({ env }, wanted) => env.find(({ name }) => name === wanted);

  it('has agents and the CSI provider trust the authority of its nodes, and gives them no key', async () => {
    const tls = 'global.tlsDisable=false,server.tls.secretName=own,csi.enabled=true';
    const authorityOf = async (values) =>
      variable((await podOf('injector-deployment', values)).containers[0], 'AGENT_INJECT_VAULT_CACERT_BYTES');
    assert.partialDeepStrictEqual(await authorityOf(tls), {
      valueFrom: { secretKeyRef: { name: 'own', key: 'ca.crt' } },
    });
    assert.equal(await authorityOf(`${tls},injector.externalVaultAddr=https://elsewhere:8200`), undefined);
    const { containers, volumes } = await podOf('csi-daemonset', tls);
    const { name, secret } = volumes.find((volume) => volume.secret?.secretName === 'own');
    assert.deepEqual(secret.items, [{ key: 'ca.crt', path: 'ca.crt' }]);
    for (const container of containers) {
      const { mountPath } = container.volumeMounts.find((mount) => mount.name === name);
      assert.equal(variable(container, 'VAULT_CACERT').value, `${mountPath}/ca.crt`);
    }
  });

  it('lets a single injector be replaced on its own machine', async () => {
    const rules = async (count) =>
      Object.keys((await podOf('injector-deployment', `injector.replicas=${count}`)).affinity.podAntiAffinity);
    assert.deepEqual(await rules(1), ['preferredDuringSchedulingIgnoredDuringExecution']);
    assert.deepEqual(await rules(2), ['requiredDuringSchedulingIgnoredDuringExecution']);
  });

  it('lets an injector review pods until the API server has heard of its end', async () => {
    const { containers } = await podOf('injector-deployment', 'injector.enabled=true');
    assert.equal(containers[0].lifecycle.preStop.exec.command[0], 'sleep');
  });

  it('holds the data format by a variable, which pods keep until a rollback replaces them', async () => {
    const render = (...flags) => release.succeeds('template', 'vault', CHART, ...flags);
    assert.match(await render('--set', 'server.holdDataFormat=true'), /COFFER_HOLD_DATA_FORMAT\s+value: "true"/);
    assert.doesNotMatch(await render(), /COFFER_HOLD_DATA_FORMAT/);
  });

  it("takes Vault's images for Coffer's, and others as they are", async () => {
    const imagesWith = async (...values) =>
      [
        ...(
          await release.succeeds('template', 'vault', CHART, '--set', ['csi.enabled=true', ...values].join(','))
        ).matchAll(IMAGE),
      ]
        .map(([, image]) => image)
        .sort();
    const own = Array(7).fill(`localhost/coffer:${manifest.version}`);
    assert.deepEqual(await imagesWith(), own);
    const vaults = {
      'server.image': 'hashicorp/vault',
      'injector.image': 'mirror.example:5000/hub/hashicorp/vault-k8s',
      'injector.agentImage': 'docker.io/hashicorp/vault',
      'csi.image': 'hashicorp/vault-csi-provider',
      'csi.agent.image': 'vault',
    };
    const named = Object.entries(vaults).flatMap(([key, name]) => [`${key}.repository=${name}`, `${key}.tag=1.15.2`]);
    assert.deepEqual(await imagesWith(...named), own);
    const mirror = await imagesWith('csi.image.repository=example.com/vault-csi-provider,csi.image.tag=1.4.1');
    assert.deepEqual(mirror, ['example.com/vault-csi-provider:1.4.1', ...own.slice(1)]);
  });

  it('runs the injector and the CSI provider of Coffer', async () => {
    const sockets = join(cluster.folder, 'providers');
    mkdirSync(sockets);
    const values = [
      ...['server.enabled=false', 'csi.enabled=true', `csi.daemonSet.providersDir=${sockets}`],
      // No pod of the other tests asks it.
      'injector.webhook.namespaceSelector.matchLabels.with=agents',
      // A busy machine takes long to start a program.
      ...['injector.startupProbe.failureThreshold=300', 'csi.livenessProbe.failureThreshold=300'],
    ];
    const within = ['-n', 'parts'];
    const made = await cluster.run('helm', [
      ...['install', 'parts', CHART, ...within, '--create-namespace'],
      ...['--set', values.join(',')],
    ]);
    assert.equal(made.code, 0, made.stderr);
    await eventually(
      'both are ready',
      async () => {
        const { items } = await cluster.must('GET', '/api/v1/namespaces/parts/pods');
        const names = items.filter(isReady).map(({ metadata }) => metadata.name);
        if (!['injector', 'csi'].every((part) => names.some((name) => name.includes(part))))
          throw new Error(cluster.trouble());
        return true;
      },
      WAIT_MS_MAX,
    );
    const webhooks = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
    const {
      webhooks: [webhook],
    } = await cluster.must('GET', `${webhooks}/parts-vault-agent-injector-cfg`);
    assert.ok(webhook.clientConfig.caBundle, 'the API server knows whom to trust');
    assert.ok(statSync(join(sockets, 'vault.sock')).isSocket());
    assert.equal((await cluster.run('helm', ['uninstall', 'parts', ...within])).code, 0);
  });

  it('lets the server read Secrets only where it keeps its data in them', async () => {
    const roleFor = (storage) =>
      release.succeeds(
        ...[
          'template',
          'vault',
          CHART,
          '-s',
          'templates/server-discovery-role.yaml',
          '--set',
          'server.ha.enabled=true',
        ],
        ...['--set', `server.ha.config=storage "${storage}" {}\nservice_registration "kubernetes" {}`],
      );
    assert.match(await roleFor('kubernetes'), /secrets/);
    assert.doesNotMatch(await roleFor('consul'), /secrets/);
  });

  it('brings up three nodes that initialise and unseal themselves', async () => {
    const notes = await runInCluster(cluster, commandsUnder('Use a private registry', 'Install the chart'));
    assert.doesNotMatch(notes, /WARNING/);
    assert.match(notes, /username=admin/);
    const found = await release.untilReady();
    const states = await Promise.all(found.map((pod) => call(urlOf(pod), 'GET', 'sys/health')));
    assert.equal(new Set(states.map(({ body }) => body.cluster_id)).size, 1);
    const token = await release.logIn(found[1]);
    const peers = await call(urlOf(found[0]), 'GET', 'sys/storage/raft/configuration', { token });
    assert.deepEqual(peers.body.data.config.servers.map(({ node_id: id }) => id).sort(), NODES);
  });

  it('runs the server under the init process, without a warning about its volume', () => {
    const [server] = cluster.kubelet.pod('vault', 'vault-0').containers;
    assert.equal(server.exec(['sh', '-c', 'cat /proc/1/comm /proc/$(pidof vault)/comm']).stdout, 'tini\nvault\n');
    assert.doesNotMatch(server.log, /accessible to other users/);
  });

  it('refuses an upgrade that forgets values by which the nodes have their data', async () => {
    const upgradeWith = (...flags) => release.helm('upgrade', 'vault', CHART, '--dry-run=server', ...flags);
    assert.match(
      (await upgradeWith('--set', 'server.logLevel=debug')).stderr,
      /3 nodes, of which 1 would remain: the cluster would lose quorum/,
    );
    const fewer = await upgradeWith('--reuse-values', '--set', 'server.ha.replicas=2');
    assert.match(fewer.stderr, /3 nodes, of which 2 would remain: the others would count as failed/);
    assert.match((await upgradeWith('--set', 'server.ha.enabled=true')).stderr, /store their data in volumes/);
    const noCertificate = await upgradeWith('--reuse-values', '--set', 'global.tlsDisable=false');
    assert.match(noCertificate.stderr, /server.tls.secretName: expected a Secret/);
    const more = await upgradeWith('--set', 'server.ha.enabled=true,server.ha.raft.enabled=true,server.ha.replicas=5');
    assert.equal(more.code, 0, more.stderr);
  });

  it('says which pod to delete when a standalone node gets others', async () => {
    // No machine takes its pod.
    const same = ['alone', CHART, '-n', 'alone', '--set', 'injector.enabled=false,server.nodeSelector.machine=none'];
    await release.succeeds('install', ...same, '--create-namespace');
    const notesWith = (...flags) => release.succeeds('upgrade', ...same, '--dry-run=server', ...flags);
    const advice = /kubectl -n alone delete pod alone-vault-0/;
    assert.match(await notesWith('--set', 'server.ha.enabled=true,server.ha.raft.enabled=true'), advice);
    assert.doesNotMatch(await notesWith(), advice);
  });

  it('makes no other key for volumes whose own is gone', async () => {
    const volume = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const claim = { metadata: { name: 'data-left-vault-0' }, spec: volume };
    await cluster.must('POST', '/api/v1/namespaces/vault/persistentvolumeclaims', { body: claim });
    const { code, stderr } = await release.helm('install', 'left', CHART, '--dry-run=server');
    assert.notEqual(code, 0);
    assert.match(stderr, /no Secret left-vault-set-up/);
  });

  it('lets a pod read a secret, by the commands of the getting-started page', async () => {
    const steps = ['Log in', 'Grant a service account access', 'Add the pull secret', 'Read the secret from a pod'];
    const output = await runInCluster(cluster, commandsUnder(...steps));
    const { spec } = await cluster.must('GET', '/api/v1/namespaces/shop/pods/app');
    assert.deepEqual(spec.imagePullSecrets, [{ name: 'coffer-pull' }]);
    assert.equal(spec.containers[0].image, `registry.test/coffer:${manifest.version}`);
    for (const node of NODES) assert.match(output, new RegExp(`^${node} .*(leader|follower)`, 'm'));
    assert.match(output, /\nfirst-password\s*$/);
  });

  it('lets the servers share a machine with server.affinity=null', async () => {
    assert.ok((await podOf('server-statefulset', 'server.ha.enabled=true')).affinity.podAntiAffinity);
    assert.ok(!(await podOf('server-statefulset', 'server.ha.enabled=true,server.affinity=null')).affinity);
  });
});
