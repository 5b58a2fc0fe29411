/** A cluster whose one node is a guest with kubelet, kube-proxy and containerd. The control plane runs natively. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runKubernetes } from '../../libs/testing/dist/databases/index.js';
import { images } from '../containers/built.mjs';
import { ServerProcess } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { Kubernetes } from '../kubernetes/kubernetes.mjs';
import { GUEST_ADDRESS, Guest, HOST_ADDRESS, WAIT_MS_MAX, onHost } from './guest.mjs';
import { kubeletPrograms } from './programs.mjs';

const SERVICES = '10.0.0.0/24';
const PODS = '10.1.0.0/24';

/** A pod's sandbox needs a process that only waits. `sleep` comes from our image, since there is no registry. */
const EXPORT_IMAGES = `cd "$1"
export CONTAINERS_STORAGE_CONF=$2/storage.conf
image=$(buildah images --format='{{.Name}}:{{.Tag}}' | grep ^localhost/coffer:)
buildah push --quiet "$image" "docker-archive:coffer.tar:$image"
store="--root=$PWD/store --runroot=$PWD/store --storage-driver=vfs"
pause=$(buildah $store from scratch)
tar -chf - -C "$2/rootfs" usr/bin/sleep lib64/ld-linux-x86-64.so.2 lib/x86_64-linux-gnu/libc.so.6 |
  tar -xf - -C "$(buildah $store mount $pause)"
buildah $store config --entrypoint='["/usr/bin/sleep", "infinity"]' $pause
buildah $store commit --quiet $pause docker-archive:pause.tar:localhost/pause:1
rm -r store`;

const CONTAINERD = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/mnt/cni" }`;

const NETWORK = {
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [{ type: 'bridge', isDefaultGateway: true, hairpinMode: true, ipam: { type: 'host-local', subnet: PODS } }],
};

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  cgroupDriver: 'cgroupfs',
  clusterDNS: [HOST_ADDRESS],
  clusterDomain: 'cluster.local',
  resolvConf: '',
  runtimeRequestTimeout: '15m',
};

const START_NODE = `
modprobe --all overlay br_netfilter
sysctl net.ipv4.ip_forward=1
ip route add ${SERVICES} via ${HOST_ADDRESS}
cp /mnt/containerd.toml /etc/containerd/config.toml
systemctl start containerd
for image in pause coffer; do ctr --namespace=k8s.io images import /mnt/$image.tar; done
systemd-run --unit=kube-proxy /mnt/kube-proxy --kubeconfig=/etc/kubeconfig \\
  --proxy-mode=nftables --conntrack-max-per-core=0
systemd-run --unit=kubelet /mnt/kubelet --kubeconfig=/etc/kubeconfig --config=/mnt/kubelet.json \\
  --node-ip=${GUEST_ADDRESS} --housekeeping-interval=120s`;

export class GuestCluster extends Kubernetes {
  folder = mkdtempSync(join(tmpdir(), 'coffer-node-'));
  guest = new Guest();
  /** @type {ServerProcess | undefined} */
  #dns;

  /** Starts the cluster, with the image of this checkout on its node. Call `stop` even if this fails. */
  async start() {
    await this.guest.start(await this.#filesOfNode());
    onHost(`for range in ${SERVICES} ${PODS}; do ip route add $range via ${GUEST_ADDRESS}; done`);
    const flags = ['--endpoint-reconciler-type=lease', '--kubelet-preferred-address-types=InternalIP'];
    this.control = await runKubernetes({ address: HOST_ADDRESS, controllers: true, flags });
    const { kubeconfig } = this.control;
    const corefile = join(this.folder, 'Corefile');
    writeFileSync(corefile, `. {\nkubernetes cluster.local {\nkubeconfig ${kubeconfig} test\n}\n}\n`);
    this.#dns = new ServerProcess(
      [join(kubeletPrograms(), 'coredns'), '-conf', corefile],
      join(this.folder, 'dns.log'),
    );
    await this.guest.run(`echo '${readFileSync(kubeconfig)}' >/etc/kubeconfig\n${START_NODE}`);
    const isReady = async () => {
      const { status } = await this.must('GET', '/api/v1/nodes/guest');
      return status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
    };
    await eventually('the node is ready', isReady, WAIT_MS_MAX, 2000);
    // The pods share the only CPU with the kubelet.
    await this.guest.run('echo 1000 >/sys/fs/cgroup/kubepods/cpu.weight');
    // The controller that removes the taint of a new node does not run.
    const contentType = 'application/merge-patch+json';
    await this.must('PATCH', '/api/v1/nodes/guest', { body: { spec: { taints: null } }, contentType });
  }

  /** @returns {Promise<string>} a directory with the node's programs, images and configuration */
  async #filesOfNode() {
    const files = join(this.folder, 'files');
    mkdirSync(join(files, 'cni'), { recursive: true });
    onHost('unshare --mount sh -ec "$@"', EXPORT_IMAGES, 'sh', files, await images());
    for (const name of ['kubelet', 'kube-proxy']) copyFileSync(join(kubeletPrograms(), name), join(files, name));
    writeFileSync(join(files, 'containerd.toml'), CONTAINERD);
    writeFileSync(join(files, 'cni/pods.conflist'), JSON.stringify(NETWORK));
    writeFileSync(join(files, 'kubelet.json'), JSON.stringify(KUBELET));
    return files;
  }

  /** @returns {Promise<string>} events and logs, for the message of a failure */
  async trouble() {
    const events = await this.control?.ask('GET', '/api/v1/events');
    const lines = events?.body.items.map(({ involvedObject, message }) => `${involvedObject.name}: ${message}\n`) ?? [];
    const logs =
      'journalctl --unit=kubelet --lines=15; find /var/log/pods -name "*.log" | xargs -r tail --verbose --lines=15';
    return lines.join('') + (await this.guest.run(logs));
  }

  async stop() {
    await this.guest.stop();
    await this.#dns?.end();
    await super.stop();
  }
}
