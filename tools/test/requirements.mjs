/** What the manifest's `needs` can ask of the machine. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { hasCommit } from '../git.mjs';
import { root } from '../install-packages.mjs';
import { readReleases } from '../release/release-list.mjs';

/** @typedef {{isMet: () => boolean, remedy: string, packages?: string[]}} Requirement */

/** @param {string} name @returns {string | undefined} */
export const findProgram = (name) =>
  [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin'].map((folder) => join(folder, name)).find(existsSync);

const isPresent = (name) => (name.startsWith('/') ? globSync(name).length > 0 : findProgram(name) !== undefined);
const succeeds = (program, ...args) => spawnSync(program, args).status === 0;

/** @param {string} packages @param {string} [evidence] programs, or patterns of absolute paths @returns {Requirement} */
const debian = (packages, evidence = packages) => ({
  packages: packages.split(' '),
  isMet: () => evidence.split(' ').every(isPresent),
  remedy: 'npm run test:install',
});

/** @param {string} name @returns {Requirement} */
const pathIn = (name) => ({ isMet: () => existsSync(process.env[name] ?? ''), remedy: `set ${name} to its path` });

/** @type {Record<string, Requirement>} */
export const REQUIREMENTS = {
  root: { isMet: () => process.getuid?.() === 0, remedy: 'run as root' },
  // The task runs in one that has loopback only.
  netns: {
    ...debian('iproute2'),
    isMet: () => isPresent('ip') && succeeds('unshare', '--net', 'true'),
    remedy: 'run as root, with iproute2',
  },
  history: { isMet: () => hasCommit(root, readReleases(root)[0].commit), remedy: 'use a full git clone' },
  go: { isMet: () => isPresent('go'), remedy: 'install Go 1.27 or later' },
  micromamba: { isMet: () => isPresent('micromamba'), remedy: 'install micromamba' },
  tutorial: pathIn('COFFER_TUTORIAL'),
  limbo: pathIn('COFFER_LIMBO'),
  openbao: pathIn('COFFER_REFERENCE'),
  'asked-for-kubelet': { isMet: () => process.env.COFFER_KUBELET === '1', remedy: 'set COFFER_KUBELET=1' },
  python: { ...debian('python3-venv python3-pip'), isMet: () => succeeds('python3', '-c', 'import venv, pip') },
  // Only Debian's own Python finds Debian's libraries.
  pyyaml: { ...debian('python3-yaml'), isMet: () => succeeds('/usr/bin/python3', '-c', 'import yaml') },
  'acme-clients': debian('lego certbot dehydrated uacme'),
  certmonger: debian('certmonger', 'getcert'),
  chromium: debian('chromium'),
  curl: debian('curl jq'),
  shells: debian('bsdutils fish zsh', 'script fish zsh'),
  debootstrap: debian(
    'mmdebstrap debootstrap debian-archive-keyring',
    'mmdebstrap debootstrap /usr/share/keyrings/debian-archive-keyring.gpg',
  ),
  'docker-client': debian('docker.io', 'docker'),
  etcd: debian('etcd-server', 'etcd'),
  faketime: debian('faketime'),
  freeradius: debian('freeradius'),
  git: debian('git'),
  influxdb: debian('influxdb', 'influxd'),
  ip: debian('iproute2', 'ip'),
  java: debian('default-jre-headless', 'keytool'),
  kerberos: debian('krb5-kdc krb5-admin-server krb5-user', 'krb5kdc kadmin.local kvno'),
  knot: debian('knot', 'knotd'),
  mariadb: debian('mariadb-server', 'mariadb-install-db'),
  maven: debian('maven default-jdk-headless', 'mvn javac'),
  nginx: debian('nginx'),
  oathtool: debian('oathtool'),
  // The task runs in namespaces with a daemon and a token of its own.
  opencryptoki: debian('opencryptoki opensc', 'pkcsslotd pkcs11-tool'),
  openssl: debian('openssl'),
  patchelf: debian('patchelf'),
  pebble: debian('pebble'),
  pgbouncer: debian('pgbouncer'),
  'pkcs11-compiler': debian('g++ libp11-kit-dev', 'g++ /usr/include/p11-kit-1/p11-kit/pkcs11.h'),
  podman: debian(
    'podman podman-compose buildah crun iptables dnsmasq-base containernetworking-plugins golang-github-containernetworking-plugin-dnsname',
    'podman podman-compose buildah crun iptables dnsmasq /usr/lib/cni/bridge /usr/lib/cni/dnsname',
  ),
  postgresql: debian('postgresql', '/usr/lib/postgresql/*/bin/initdb'),
  procps: debian('procps', 'ps'),
  prometheus: debian('prometheus'),
  qemu: debian(
    'qemu-user-static libatomic1-arm64-cross libc6-arm64-cross libstdc++6-arm64-cross',
    'qemu-aarch64-static /usr/aarch64-linux-gnu/lib/libatomic.so.1 /usr/aarch64-linux-gnu/lib/libstdc++.so.6',
  ),
  'qemu-system': debian('qemu-system-x86 e2fsprogs', 'qemu-system-x86_64 mke2fs /dev/net/tun'),
  rabbitmq: debian('rabbitmq-server', '/usr/lib/rabbitmq/bin/rabbitmq-server'),
  redis: debian('redis-server'),
  rsyslog: debian('rsyslog', 'rsyslogd'),
  samba: debian('samba samba-ad-provision samba-dsdb-modules samba-vfs-modules', 'samba /usr/share/samba/setup'),
  slapd: debian('slapd'),
  softhsm: debian('softhsm2 opensc', 'softhsm2-util pkcs11-tool'),
  ssh: debian('openssh-client', 'ssh-keygen'),
  sshd: debian('openssh-server sshpass', 'sshd sshpass'),
  strace: debian('strace'),
  scepclient: debian('scep', 'scepclient'),
  strongswan: debian('strongswan-pki libstrongswan-standard-plugins', 'pki'),
  'strongswan-curl': debian('libstrongswan-extra-plugins', '/usr/lib/ipsec/plugins/libstrongswan-curl.so'),
  systemd: debian('systemd', 'systemd-analyze'),
  tinyproxy: debian('tinyproxy-bin libnss-wrapper', 'tinyproxy /usr/lib/*/libnss_wrapper.so'),
  wrk: debian('wrk'),
};

/** @param {{needs: string[]}[]} tasks @returns {string[]} the requirements that this machine does not meet */
export const unmetBy = (tasks) =>
  [...new Set(tasks.flatMap(({ needs }) => needs))].filter((name) => !REQUIREMENTS[name].isMet());

/** @param {string[]} names @returns {string} */
export const describeUnmet = (names) => names.map((name) => `${name} (${REQUIREMENTS[name].remedy})`).join(', ');

/** `npm run test:install`, the only command that installs system packages. @param {{needs: string[]}[]} tasks */
export function installFor(tasks) {
  const packages = unmetBy(tasks).flatMap((name) => REQUIREMENTS[name].packages ?? []);
  if (packages.length > 0) {
    if (!REQUIREMENTS.root.isMet() || !isPresent('apt-get'))
      throw new Error(`installing these Debian packages needs root and apt-get: ${packages.join(' ')}`);
    console.log(`installing with apt-get: ${packages.join(' ')}`);
    execFileSync('sh', [join(import.meta.dirname, 'apt-install.sh'), ...packages], { stdio: ['ignore', 'ignore', 2] });
  }
  const unmet = unmetBy(tasks);
  if (unmet.length > 0) console.log(`still missing: ${describeUnmet(unmet)}`);
}
