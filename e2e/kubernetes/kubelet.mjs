/** Machines of a cluster: runs the pods that the scheduler gives them, each container a real process. */
import { closeSync, ftruncateSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../harness/program.mjs';
import { Changes } from './changes.mjs';
import { CpuLimits } from './cpu-limits.mjs';
import { DnsCache } from './dns-cache.mjs';
import { Pod } from './pod.mjs';

const LOOK_MS = 150;
const LISTS = ['services', 'endpoints', 'persistentvolumeclaims', 'pods'].map((kind) => `/api/v1/${kind}`);
const MERGE = 'application/merge-patch+json';

export class Kubelet {
  /** By their UID. @type {Map<string, Pod>} */
  pods = new Map();
  #hosts = new Map();
  /** @type {[name: string, address: string][]} */
  #records = [];
  dns = new DnsCache(() => this.#changes.lookAgain());
  #cpuLimits;
  #services = [];
  #isWanted = true;
  #changes;
  #ends = new Set();

  /**
   * @param {object} parts
   * @param {string[]} parts.machines their names
   * @param {object} parts.volumes makers of volumes that the kubelet does not know:
   *   `{ csi: { publish: async (source, pod, folder) => folder, unpublish: async (folder) => {} } }`; the latter may be left out
   * @param {number} parts.secondMs the pause before a container or pod is started again
   * @param {object} parts.image what all containers run; see `imageFiles`
   * @param {boolean} parts.limitsCpu whether CPU limits are enforced
   */
  constructor({
    kubernetes,
    network,
    folder,
    machines = ['machine-1', 'machine-2', 'machine-3'],
    volumes = {},
    secondMs = 1000,
    image,
    limitsCpu = true,
  }) {
    Object.assign(this, { kubernetes, network, folder, machines, volumes, secondMs, image });
    if (limitsCpu) this.#cpuLimits = new CpuLimits();
  }

  async start() {
    for (const name of this.machines) await this.#register(name);
    await this.#must('POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'coffer.test/folder',
      reclaimPolicy: 'Retain',
    });
    this.#changes = new Changes(this.kubernetes, LISTS, LOOK_MS, () => this.#look());
  }

  async #must(method, path, body, contentType) {
    const answer = await this.kubernetes.ask(method, path, { body, contentType });
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  async #register(name) {
    const resources = { cpu: '64', memory: '256Gi', pods: '110', 'ephemeral-storage': '1Ti' };
    await this.#must('POST', '/api/v1/nodes', {
      metadata: {
        name,
        labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' },
      },
    });
    await this.#must(
      'PATCH',
      `/api/v1/nodes/${name}/status`,
      {
        status: {
          capacity: resources,
          allocatable: resources,
          conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }],
          addresses: [{ type: 'InternalIP', address: this.network.address }],
        },
      },
      MERGE,
    );
    // A new machine is not used until somebody has found it ready.
    await this.#must('PATCH', `/api/v1/nodes/${name}`, { spec: { taints: null } }, MERGE);
  }

  async #look() {
    try {
      await this.#follow();
    } catch (error) {
      this.lastError = error; // the API server may be away: pods run on
      this.#changes.lookAgain();
    }
  }

  async #items(path) {
    return (await this.#must('GET', path)).items;
  }

  async #follow() {
    this.#services = await this.#items('/api/v1/services');
    this.#records = this.#recordsOf(await this.#items('/api/v1/endpoints'));
    this.#writeHosts();
    for (const claim of await this.#items('/api/v1/persistentvolumeclaims'))
      if (claim.status.phase === 'Pending') await this.#provide(claim);
    const found = new Set();
    for (const manifest of await this.#items('/api/v1/pods')) {
      const { uid, deletionTimestamp, deletionGracePeriodSeconds = 30 } = manifest.metadata;
      if (!this.machines.includes(manifest.spec.nodeName)) continue;
      found.add(uid);
      const pod = this.pods.get(uid);
      if (deletionTimestamp) this.#end(uid, manifest, deletionGracePeriodSeconds);
      else if (!pod && !['Succeeded', 'Failed'].includes(manifest.status.phase)) this.#begin(manifest);
    }
    for (const uid of this.pods.keys()) if (!found.has(uid)) this.#end(uid, undefined, 0);
  }

  #begin(manifest) {
    const { namespace, uid } = manifest.metadata;
    const pod = new Pod(manifest, {
      kubernetes: this.kubernetes,
      network: this.network,
      image: this.image,
      cpuLimits: this.#cpuLimits,
      folder: join(this.folder, 'pods'),
      hosts: this.#hostsOf(namespace),
      claims: async (name) => this.#folderOf(namespace, name),
      volumes: this.volumes,
      secondMs: this.secondMs,
      serviceVariables: (of) => variablesOf(this.#services.filter(({ metadata }) => metadata.namespace === of)),
      changed: () => this.#report(pod),
    });
    this.pods.set(uid, pod);
    void pod.run();
  }

  /** Tells the API what a pod is like; reports follow one another. */
  #report(pod) {
    const { namespace, name, uid } = pod.manifest.metadata;
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/status`;
    pod.reported = (pod.reported ?? Promise.resolve()).then(async () => {
      while (this.#isWanted && this.pods.has(uid)) {
        try {
          const body = { metadata: { uid }, status: pod.status };
          const { status } = await this.kubernetes.ask('PATCH', path, { body, contentType: MERGE });
          if (status === 429 || status >= 500) throw new Error(`PATCH ${path}: ${status}`);
          return;
        } catch (error) {
          this.lastError = error;
          await pause(LOOK_MS);
        }
      }
    });
  }

  #end(uid, manifest, graceSeconds) {
    if (this.#ends.has(uid)) return;
    this.#ends.add(uid);
    const ending = async () => {
      await this.pods.get(uid)?.end(graceSeconds);
      this.pods.delete(uid);
      if (manifest) {
        const { namespace, name } = manifest.metadata;
        const body = { gracePeriodSeconds: 0, preconditions: { uid } };
        await this.kubernetes.ask('DELETE', `/api/v1/namespaces/${namespace}/pods/${name}`, { body });
      }
    };
    ending()
      .catch((error) => {
        this.lastError = error;
      })
      .finally(() => this.#ends.delete(uid));
  }

  // ---------------------------------------------------------------- names and folders

  /** In the place of a name server. Only pods' names are cached: a real service keeps its cluster address. */
  #recordsOf(endpoints) {
    const services = [['kubernetes.default', this.network.address]];
    const pods = new Map();
    for (const { metadata, subsets = [] } of endpoints) {
      const service = `${metadata.name}.${metadata.namespace}`;
      for (const { ip, hostname } of subsets.flatMap(({ addresses = [] }) => addresses)) {
        services.push([service, ip]);
        if (hostname) pods.set(`${hostname}.${service}`, ip);
      }
    }
    return [...services, ...this.dns.resolve(pods)];
  }

  #writeHosts() {
    for (const [namespace, file] of this.#hosts) {
      const lines = this.#records.map(([name, ip]) => {
        const short = name.endsWith(`.${namespace}`) ? name.slice(0, -namespace.length - 1) : '';
        return `${ip} ${name} ${name}.svc ${name}.svc.cluster.local ${short}`;
      });
      const text = ['127.0.0.1 localhost', ...lines, ''].join('\n');
      // In its place: pods have the file itself.
      const handle = openSync(file, 'r+');
      writeSync(handle, text, 0);
      ftruncateSync(handle, Buffer.byteLength(text));
      closeSync(handle);
    }
  }

  #hostsOf(namespace) {
    if (!this.#hosts.has(namespace)) {
      const file = join(this.folder, `hosts-${namespace}`);
      closeSync(openSync(file, 'w'));
      this.#hosts.set(namespace, file);
      this.#writeHosts();
    }
    return this.#hosts.get(namespace);
  }

  /** A volume for a claim; the controllers bind them to each other. */
  async #provide({ metadata, spec }) {
    const { namespace, name, uid } = metadata;
    const folder = join(this.folder, 'claims', uid);
    mkdirSync(folder, { recursive: true, mode: 0o777 });
    await this.kubernetes.ask('POST', '/api/v1/persistentvolumes', {
      body: {
        metadata: { name: `volume-${uid}` },
        spec: {
          accessModes: spec.accessModes,
          capacity: { storage: spec.resources.requests.storage },
          storageClassName: spec.storageClassName,
          persistentVolumeReclaimPolicy: 'Retain',
          claimRef: { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid },
          hostPath: { path: folder },
        },
      },
    });
  }

  async #folderOf(namespace, claim) {
    const { spec } = await this.#must('GET', `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${claim}`);
    return (await this.#must('GET', `/api/v1/persistentvolumes/${spec.volumeName}`)).spec.hostPath.path;
  }

  // ---------------------------------------------------------------- for tests

  /** @returns {Pod | undefined} */
  pod(namespace, name) {
    return [...this.pods.values()].find(
      ({ manifest: { metadata } }) => metadata.namespace === namespace && metadata.name === name,
    );
  }

  /** Ends all pods at once. */
  async stop() {
    this.#isWanted = false;
    await this.#changes?.stop();
    await Promise.all([...this.pods.values()].map((pod) => pod.kill()));
    await this.#cpuLimits?.remove();
  }
}

/** What Kubernetes tells pods of services: names that ours should not be taken for. */
function variablesOf(services) {
  const variables = {};
  for (const { metadata, spec } of services) {
    if (!spec.clusterIP || spec.clusterIP === 'None') continue;
    const name = metadata.name.toUpperCase().replaceAll('-', '_');
    const [{ port }] = spec.ports;
    Object.assign(variables, {
      [`${name}_SERVICE_HOST`]: spec.clusterIP,
      [`${name}_SERVICE_PORT`]: String(port),
      [`${name}_PORT`]: `tcp://${spec.clusterIP}:${port}`,
    });
  }
  return variables;
}
