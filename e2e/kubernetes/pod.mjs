/** A pod: a file system, a network and processes of its own, with the containers in it. */
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { join } from 'node:path';
import { eventually, pause } from '../harness/program.mjs';
import { Container } from './container.mjs';
import { PodSources, environmentOf, giveToGroup, makeVolume } from './pod-files.mjs';
import { HOLD, startHolder } from './pod-network.mjs';
import { Runtime, childOf } from './runtime.mjs';

/** The namespaces of a pod. Takes its host name. All its processes end with this one. */
const SANDBOX = [
  ...['unshare', '--mount', '--net', '--uts', '--pid', '--fork', '--kill-child'],
  ...['sh', '-ec', 'hostname "$0"; ip link set lo up; exec "$@"'],
];
/** What images are named that nobody can pull. */
const NOWHERE = 'nowhere.test/';

export class Pod {
  phase = 'Pending';
  /** Why it does not start. @type {{reason: string, message: string} | undefined} */
  trouble;
  #containers = [];
  #sideCars = [];
  #sandbox;
  /** By the names of its volumes. */
  #volumeFolders = {};
  #isEnding = false;
  #done = Promise.resolve();

  /** @param {{kubernetes, network, image, cpuLimits, folder: string, hosts: string, claims: (name: string) => Promise<string>, volumes: object, secondMs: number, changed: () => void}} surroundings */
  constructor(manifest, surroundings) {
    this.manifest = structuredClone(manifest);
    this.surroundings = surroundings;
    this.folder = join(surroundings.folder, manifest.metadata.uid);
    mkdirSync(this.folder, { recursive: true });
  }

  get containers() {
    return [...this.#sideCars, ...this.#containers];
  }

  container(name) {
    return name ? this.containers.find((container) => container.name === name) : this.#containers[0];
  }

  get isReady() {
    return this.phase === 'Running' && this.containers.every(({ isReady }) => isReady);
  }

  /** Runs it until it ends by itself or is ended. What it cannot begin with, a missing ConfigMap say, is tried again. */
  run() {
    this.#done = this.#try();
    return this.#done;
  }

  async #try() {
    while (!this.#isEnding) {
      try {
        await this.#runOnce();
        return;
      } catch (error) {
        if (this.#isEnding) return;
        this.trouble = { reason: error.reason ?? 'CreateContainerError', message: error.message };
        this.surroundings.changed();
        await this.#killAll();
        await pause(this.surroundings.secondMs);
      }
    }
  }

  async #runOnce() {
    const { spec } = this.manifest;
    const { changed } = this.surroundings;
    this.#sideCars = [];
    for (const { image } of [...(spec.initContainers ?? []), ...spec.containers])
      if (image?.startsWith(NOWHERE))
        throw Object.assign(new Error(`no such image: ${image}`), { reason: 'ErrImagePull' });
    await this.#open();
    for (const init of spec.initContainers ?? []) {
      const container = await this.#containerOf(init);
      if (this.#isEnding) return;
      if (init.restartPolicy === 'Always') {
        this.#sideCars.push(container);
        void container.keepRunning('Always', changed);
        await eventually(`${init.name} has started`, () => container.isStarted || this.#isEnding);
      } else {
        const exit = await container.start();
        if (exit !== 0)
          throw new Error(`the init container ${init.name} ended with ${exit}: ${container.log.slice(-500)}`);
      }
    }
    this.#containers = await Promise.all(spec.containers.map((container) => this.#containerOf(container)));
    if (this.#isEnding) return;
    this.phase = 'Running';
    this.trouble = undefined;
    changed();
    const { restartPolicy = 'Always' } = spec;
    await Promise.all(this.#containers.map((container) => container.keepRunning(restartPolicy, changed)));
    if (!this.#isEnding) {
      await Promise.all(this.#sideCars.map((container) => container.end(spec.terminationGracePeriodSeconds ?? 30)));
      this.phase = this.#containers.every(({ exitCode }) => exitCode === 0) ? 'Succeeded' : 'Failed';
      changed();
    }
  }

  async #open() {
    const { kubernetes, network, claims, volumes } = this.surroundings;
    const { metadata, spec, status } = this.manifest;
    const sources = new PodSources(kubernetes, this.manifest);
    const folders = this.#volumeFolders;
    for (const volume of spec.volumes ?? []) {
      const folder = this.#folderOf(volume);
      const plugin = pluginOf(volume, volumes);
      folders[volume.name] = plugin
        ? await volumes[plugin].publish(volume[plugin], this.manifest, folder)
        : await makeVolume(sources, volume, folder, claims);
      const group = spec.securityContext?.fsGroup;
      if (group !== undefined && !volume.hostPath) giveToGroup(folders[volume.name], group);
    }
    this.#sandbox = await startHolder([...SANDBOX, metadata.name, ...HOLD]);
    this.pid = childOf(this.#sandbox.pid);
    status.podIP = network.join(this.pid);
    status.hostIP = network.address;
  }

  #folderOf({ name }) {
    return join(this.folder, 'volumes', name);
  }

  /** Its volumes, and empty directories for the image's volumes and /tmp. Nothing else is writable. */
  #mountsOf({ name: container, volumeMounts = [], securityContext }) {
    const { image, hosts } = this.surroundings;
    const mounts = volumeMounts.map(({ name, mountPath, subPath = '', readOnly }) => {
      const { configMap, secret, projected, downwardAPI } = this.manifest.spec.volumes.find((one) => one.name === name);
      const isReadOnly = readOnly || configMap || secret || projected || downwardAPI;
      return [join(this.#volumeFolders[name], subPath), mountPath, isReadOnly ? 'ro' : 'rw'];
    });
    for (const path of [...image.volumes, ...(securityContext?.readOnlyRootFilesystem ? [] : ['/tmp'])]) {
      if (mounts.some(([, target]) => target === path)) continue;
      const folder = join(this.folder, 'scratch', container, path);
      mkdirSync(folder, { recursive: true });
      chmodSync(folder, 0o1777);
      mounts.push([folder, path, 'rw']);
    }
    // Without a name server, a name that is not in the hosts file fails at once.
    return [...mounts, [hosts, '/etc/hosts', 'ro'], ['/dev/null', '/etc/resolv.conf', 'ro']];
  }

  async #containerOf(spec) {
    const { kubernetes, image, cpuLimits, serviceVariables, secondMs } = this.surroundings;
    const { metadata, status } = this.manifest;
    const { hostname: host } = new URL(kubernetes.url);
    const given = {
      ...image.environment,
      HOSTNAME: metadata.name,
      ...serviceVariables(metadata.namespace),
      KUBERNETES_SERVICE_HOST: host,
      KUBERNETES_SERVICE_PORT: '443',
      KUBERNETES_SERVICE_PORT_HTTPS: '443',
    };
    const environment = await environmentOf(new PodSources(kubernetes, this.manifest), spec, given);
    const runtime = new Runtime({
      image,
      podPid: this.pid,
      folder: join(this.folder, 'containers', spec.name),
      security: { ...this.manifest.spec.securityContext, ...spec.securityContext },
      sharesProcesses: this.manifest.spec.shareProcessNamespace === true,
      environment,
      workingDir: spec.workingDir,
      limit: cpuLimits?.prefixFor(spec.resources?.limits?.cpu) ?? [],
    });
    await runtime.mount(this.#mountsOf(spec));
    return new Container({
      spec,
      environment,
      runtime,
      address: status.podIP,
      logFile: join(this.folder, `${spec.name}.log`),
      secondMs,
    });
  }

  /** As when it is deleted. @param {number} graceSeconds 0: at once */
  async end(graceSeconds) {
    this.#isEnding = true;
    this.surroundings.changed();
    await Promise.all(this.#containers.map((container) => container.end(graceSeconds)));
    await Promise.all(this.#sideCars.map((container) => container.end(graceSeconds)));
    await this.kill();
    this.#keepLogs();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Where somebody wants to see them: they would be gone with it. */
  #keepLogs() {
    const { COFFER_POD_LOGS: folder } = process.env;
    if (!folder) return;
    const { name, uid } = this.manifest.metadata;
    mkdirSync(folder, { recursive: true });
    for (const container of this.containers)
      writeFileSync(join(folder, `${name}-${uid.slice(0, 8)}-${container.name}.log`), container.log);
  }

  /** Ends all of its processes at once, as when its machine is gone. */
  async kill() {
    this.#isEnding = true;
    for (const container of this.containers) container.giveUp();
    await this.#killAll();
    await this.#done;
    await this.#killAll(); // one that was only being made
    const { volumes } = this.surroundings;
    for (const volume of this.manifest.spec.volumes ?? [])
      await volumes[pluginOf(volume, volumes)]?.unpublish?.(this.#folderOf(volume));
  }

  async #killAll() {
    const sandbox = this.#sandbox;
    if (!sandbox || sandbox.exitCode !== null || sandbox.signalCode !== null) return;
    const end = once(sandbox, 'exit');
    sandbox.kill('SIGKILL');
    await end;
  }

  /** Its state, as the API has it. */
  get status() {
    const { podIP, hostIP } = this.manifest.status;
    const condition = (type, holds) => ({ type, status: holds ? 'True' : 'False' });
    const statusOf = ({ name, spec, isRunning, isReady, isStarted, restarts, exitCode }) => ({
      name,
      image: spec.image,
      imageID: spec.image,
      ready: isReady,
      started: isStarted,
      restartCount: restarts,
      state: isRunning
        ? { running: {} }
        : exitCode === undefined
          ? { waiting: { reason: 'ContainerCreating' } }
          : { terminated: { exitCode: typeof exitCode === 'number' ? exitCode : 137 } },
    });
    return {
      phase: this.phase,
      ...this.trouble,
      ...(podIP ? { podIP, podIPs: [{ ip: podIP }], hostIP } : {}),
      conditions: [
        condition('PodScheduled', true),
        condition('Initialized', this.phase !== 'Pending'),
        condition('ContainersReady', this.isReady),
        condition('Ready', this.isReady),
      ],
      containerStatuses: this.#containers.map(statusOf),
      initContainerStatuses: this.#sideCars.map(statusOf),
    };
  }
}

const pluginOf = (volume, volumes) => Object.keys(volumes).find((kind) => kind in volume);
