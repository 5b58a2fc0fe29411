/** Pods with the service accounts of the chart and of the operator's manifest, under an arbitrary UID as on OpenShift. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { call } from '../harness/cluster.mjs';
import { eventually, root } from '../harness/program.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { CHART, Release, activeOf, isReady, urlOf } from './release.mjs';

const WAIT_MS_MAX = 280_000;
/** From a range that OpenShift gives to a namespace. It has no entry in /etc/passwd. */
const UID = 1_000_680_000;
const FIXED_IDS = /runAsUser|runAsGroup|fsGroup/;
/** By this API group, the operator recognizes OpenShift. */
const OPENSHIFT = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: securitycontextconstraints.security.openshift.io }
spec:
  group: security.openshift.io
  scope: Cluster
  names: { plural: securitycontextconstraints, kind: SecurityContextConstraints }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
`;

describe('under an arbitrary UID', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let release;

  const manifest = (file) => readFileSync(join(root, 'deploy/operator', file), 'utf8');
  const until = (what, found) =>
    eventually(what, async () => (await found()) || Promise.reject(new Error(cluster.trouble())), WAIT_MS_MAX);

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    release = new Release(cluster);
  });
  after(() => cluster?.stop());

  it('the chart lets the server read service accounts, unless that is turned off', async () => {
    const kinds = async (...args) =>
      parseAllDocuments(await release.succeeds('template', 'vault', CHART, ...args))
        .filter((one) => one.getIn(['metadata', 'name']) === 'vault-service-account-reader')
        .map((one) => one.get('kind'));
    assert.deepEqual(await kinds('--set', 'server.authDelegator.readServiceAccounts=false'), []);
    assert.deepEqual(await kinds(), ['ClusterRole', 'ClusterRoleBinding']);
  });

  it('the chart for OpenShift fixes no ID but that of the privileged CSI provider', async () => {
    const values = 'global.openshift=true,server.ha.enabled=true,injector.enabled=true,csi.enabled=true';
    const documents = parseAllDocuments(await release.succeeds('template', 'vault', CHART, '--set', values));
    const fixed = documents.filter((one) => FIXED_IDS.test(String(one))).map((one) => one.toJS());
    assert.deepEqual(
      fixed.map(({ metadata }) => metadata.name),
      ['vault-csi-provider'],
    );
    assert.equal(fixed[0].spec.template.spec.containers[0].securityContext.privileged, true);
  });

  it('the operator runs without HOME, and leaves the IDs of its pods to OpenShift', async () => {
    assert.doesNotMatch(manifest('operator.yaml'), FIXED_IDS);
    await cluster.apply(OPENSHIFT);
    await cluster.apply(manifest('crds.yaml'));
    await cluster.apply(
      manifest('operator.yaml')
        .replace('replicas: 2', 'replicas: 1')
        .replace('runAsNonRoot: true', `$&, runAsUser: ${UID}, runAsGroup: 0`)
        .replace('[coffer-operator]\n          env', '[env, -u, HOME, coffer-operator]\n          env'),
    );
    await cluster.apply(`
apiVersion: vault.security.coreos.com/v1alpha1
kind: VaultService
metadata: { name: coffer, namespace: default }
spec: { nodes: 1 }
`);
    const { body } = await until('a StatefulSet', async () => {
      const found = await cluster.ask('GET', '/apis/apps/v1/namespaces/default/statefulsets/coffer');
      return found.status === 200 && found;
    });
    const { securityContext } = body.spec.template.spec;
    assert.deepEqual(securityContext, { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
    const [{ metadata, spec }] = (await cluster.must('GET', '/api/v1/namespaces/coffer-operator/pods')).items;
    assert.deepEqual([spec.securityContext.runAsUser, spec.containers[0].command[2]], [UID, 'HOME']);
    assert.doesNotMatch(cluster.kubelet.pod('coffer-operator', metadata.name).container('operator').log, /forbidden/);
    await cluster.must('DELETE', '/apis/apps/v1/namespaces/coffer-operator/deployments/coffer-operator');
    await cluster.must('DELETE', '/apis/apps/v1/namespaces/default/statefulsets/coffer');
  });

  it("the server keeps its data in Secrets, holds a Lease and labels its pod by the chart's Role", async () => {
    const pod = { runAsUser: UID, runAsGroup: 0, fsGroup: UID };
    const server = { ha: { enabled: true, replicas: 1 }, statefulSet: { securityContext: { pod } } };
    const values = join(cluster.folder, 'values.json');
    writeFileSync(values, JSON.stringify({ server, injector: { enabled: false } }));
    await release.succeeds('install', 'vault', CHART, '-f', values, '--create-namespace');
    const activeBeside = (former) =>
      until('an active pod', async () => {
        const found = activeOf(await release.pods());
        return found && isReady(found) && found.metadata.uid !== former?.metadata.uid && found;
      });
    const first = await activeBeside();
    const token = await release.logIn(first);
    // Larger than a Secret: its parts are created, and deleted when it is replaced.
    for (const word of ['x'.repeat(1_500_000), 'swordfish'])
      await eventually('a write', async () => {
        const body = { data: { word } };
        return (await call(urlOf(first), 'POST', 'secret/data/app', { token, body })).status === 200;
      });
    const logOf = () => cluster.kubelet.pod('vault', 'vault-0').container('vault').log;
    assert.doesNotMatch(logOf(), /forbidden|needs a Role/);
    await cluster.must('DELETE', '/api/v1/namespaces/vault/pods/vault-0');
    const { body } = await call(urlOf(await activeBeside(first)), 'GET', 'secret/data/app', { token });
    assert.equal(body.data.data.word, 'swordfish');
    assert.doesNotMatch(logOf(), /forbidden|needs a Role/);
  });
});
