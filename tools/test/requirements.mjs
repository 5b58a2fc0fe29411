/** The programs that tests need, and which tests need each. Runs on the system's Node, before anything is installed. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { isLong } from '../../e2e/harness/long.mjs';

const PATH = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin'];

const programs =
  (...names) =>
  () =>
    names.every((name) => PATH.some((directory) => existsSync(join(directory, name))));
const files =
  (...paths) =>
  () =>
    paths.every((path) => existsSync(path));
/** For paths with a version or an architecture in the middle. */
const below = (parent, rest) => () =>
  existsSync(parent) && readdirSync(parent).some((name) => existsSync(join(parent, name, rest)));

/**
 * @typedef {object} Requirement
 * @property {string[]} packages
 * @property {() => boolean} isInstalled
 * @property {RegExp} usedBy matches the source of each test that needs it, or of a fixture that the test imports
 */

/** @type {[string, () => boolean, RegExp][]} */
const DEBIAN_TABLE = [
  ['curl jq', programs('curl', 'jq'), /['"`]curl[ '"`]|\| jq /],
  [
    'python3-venv python3-pip',
    () => spawnSync('python3', ['-c', 'import venv, pip']).status === 0,
    /pythonPrograms|python-venv|runMoto/,
  ],
  ['openssl', programs('openssl'), /'openssl'/],
  ['iproute2', programs('ip'), /\('ip'/],
  ['procps', programs('ps'), /\('ps'/],
  ['postgresql', below('/usr/lib/postgresql', 'bin/initdb'), /runPostgresql|--storage=postgresql/],
  ['pgbouncer', programs('pgbouncer'), /runPgbouncer/],
  ['etcd-server', programs('etcd'), /runEtcd|runKubernetes|--storage=etcd/],
  ['mariadb-server', programs('mariadb-install-db'), /runMariadb/],
  ['redis-server', programs('redis-server'), /runRedis/],
  ['influxdb', programs('influxd'), /runInfluxdb/],
  ['rabbitmq-server', files('/usr/lib/rabbitmq/bin/rabbitmq-server'), /runRabbitmq/],
  ['slapd', programs('slapd'), /runSlapd/],
  ['freeradius', programs('freeradius'), /runFreeradius/],
  ['krb5-kdc krb5-admin-server krb5-user', programs('krb5kdc', 'kadmin.local', 'kvno'), /runKerberos/],
  [
    'samba samba-ad-provision samba-dsdb-modules samba-vfs-modules',
    files('/usr/sbin/samba', '/usr/share/samba/setup'),
    /runSamba/,
  ],
  ['tinyproxy-bin', programs('tinyproxy'), /runProxy/],
  ['libnss-wrapper', below('/usr/lib', 'libnss_wrapper.so'), /runProxy/],
  ['nginx', programs('nginx'), /sbin\/nginx/],
  ['prometheus', programs('prometheus'), /promtool|prometheus\.mjs/],
  ['openssh-client', programs('ssh-keygen'), /'ssh-keygen'/],
  ['openssh-server sshpass', programs('sshd', 'sshpass'), /sbin\/sshd/],
  ['systemd', programs('systemd-analyze'), /systemd-analyze/],
  [
    'podman podman-compose buildah crun iptables dnsmasq-base containernetworking-plugins ' +
      'golang-github-containernetworking-plugin-dnsname',
    () =>
      programs('podman', 'podman-compose', 'buildah', 'crun', 'iptables', 'dnsmasq')() &&
      files('/usr/lib/cni/bridge', '/usr/lib/cni/dnsname')(),
    /'podman'/,
  ],
  [
    'mmdebstrap debootstrap debian-archive-keyring',
    () => programs('mmdebstrap', 'debootstrap')() && files('/usr/share/keyrings/debian-archive-keyring.gpg')(),
    /'mmdebstrap'/,
  ],
  ['lego certbot dehydrated uacme', programs('lego', 'certbot', 'dehydrated', 'uacme'), /certbot/],
  ['strongswan-pki libstrongswan-standard-plugins', programs('pki'), /strongSwan/],
  ['pebble', programs('pebble'), /runPebble/],
  ['knot', programs('knotd'), /runKnot/],
  ['rsyslog', programs('rsyslogd'), /rsyslogd/],
  ['softhsm2 opensc', programs('softhsm2-util', 'pkcs11-tool'), /soft-?hsm/i],
  ['oathtool', programs('oathtool'), /'oathtool'/],
  ['chromium', programs('chromium'), /chromium\.mjs/],
  ['default-jre-headless', programs('keytool'), /'keytool'/],
  ...(isLong ? [['maven default-jdk-headless', programs('mvn', 'javac'), /'spring'/]] : []),
  ['wrk', programs('wrk'), /'wrk'/],
  ['strace', programs('strace'), /'strace'/],
  ['faketime', programs('faketime'), /faketime/],
];

/** @type {Requirement[]} what `npm test` installs where it runs as root */
export const DEBIAN = DEBIAN_TABLE.map(([names, isInstalled, usedBy]) => ({
  packages: names.split(' '),
  isInstalled,
  usedBy,
}));

/** @type {Requirement[]} */
export const REQUIREMENTS = [
  ...DEBIAN,
  { packages: ['npm'], isInstalled: programs('npm'), usedBy: /npmPackages|runAzurite/ },
  {
    packages: ['micromamba'],
    isInstalled: programs('micromamba'),
    usedBy: /condaPrograms|runMongodb|runMysql|runNewestPostgresql|runKubernetes|runConsul|runNomad/,
  },
];

/** @param {Requirement[]} requirements */
export const missingOf = (requirements) => requirements.filter(({ isInstalled }) => !isInstalled());

/** A test's source, and that of the test code that it imports by a relative path. */
function sourcesOf(file, found = new Map()) {
  if (found.has(file) || !existsSync(file)) return found;
  const source = readFileSync(file, 'utf8');
  found.set(file, source);
  for (const [, path] of source.matchAll(/from '(\.[^']*(?:\.mjs|\.fixture\.ts))'/g))
    sourcesOf(join(dirname(file), path), found);
  return found;
}

/**
 * @param {string} file a spec or an end-to-end test
 * @param {Requirement[]} requirements
 * @param {string[]} [args] of the test, which may name a storage backend
 * @returns {string[]} the packages of those requirements that the test needs
 */
export function packagesFor(file, requirements, args = []) {
  if (requirements.length === 0) return [];
  const source = [...sourcesOf(file).values(), ...args].join('\n');
  return requirements.filter(({ usedBy }) => usedBy.test(source)).flatMap(({ packages }) => packages);
}
