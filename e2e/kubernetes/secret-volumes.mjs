/**
 * Volumes of the Secrets Store CSI driver, for the kubelet of tests: does what the driver does around the call of a
 * provider, and takes its answer for files and Secrets.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mountVolume } from './csi-client.mjs';

/** A kind that the driver brings, as far as programs need it. @returns a manifest */
const kindOfDriver = (kind, plural) => `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${plural}.secrets-store.csi.x-k8s.io }
spec:
  group: secrets-store.csi.x-k8s.io
  scope: Namespaced
  names: { kind: ${kind}, listKind: ${kind}List, plural: ${plural}, singular: ${kind.toLowerCase()} }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
`;

export const SECRET_PROVIDER_CLASSES = kindOfDriver('SecretProviderClass', 'secretproviderclasses');

/**
 * @param {() => import('./kubernetes.mjs').Kubernetes} clusterOf called when a volume is made
 * @param {string} socket of the provider
 * @param {object} [options] those of `mountVolume`
 * @returns a maker for `Kubernetes.start({ volumes: { csi } })`
 */
export const secretVolumes = (clusterOf, socket, options) => ({
  publish: (source, pod, folder) => publish(clusterOf(), socket, source, pod, folder, options),
});

async function publish(cluster, socket, source, pod, folder, options) {
  const { namespace, name, uid } = pod.metadata;
  const { secretProviderClass } = source.volumeAttributes;
  const classes = `/apis/secrets-store.csi.x-k8s.io/v1/namespaces/${namespace}/secretproviderclasses`;
  const { spec } = await cluster.must('GET', `${classes}/${secretProviderClass}`);
  const attributes = {
    ...spec.parameters,
    'csi.storage.k8s.io/pod.name': name,
    'csi.storage.k8s.io/pod.uid': uid,
    'csi.storage.k8s.io/pod.namespace': namespace,
    'csi.storage.k8s.io/serviceAccount.name': pod.spec.serviceAccountName,
  };
  const { files } = await mountVolume(socket, attributes, options);
  for (const { path, mode, contents } of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), contents, { mode });
  }
  for (const secret of spec.secretObjects ?? []) await keep(cluster, namespace, secret, files);
  return folder;
}

/** A Secret with the contents of files, for variables of the pod. */
async function keep(cluster, namespace, { secretName, type, data }, files) {
  const entries = data.map(({ objectName, key }) => {
    const { contents } = files.find(({ path }) => path === objectName);
    return [key, contents.toString('base64')];
  });
  await cluster.apply(
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: secretName, namespace },
      type,
      data: Object.fromEntries(entries),
    }),
  );
}
