/** The Debian package under a real systemd, from installation to purge. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { release } from '../containers/built.mjs';
import { must } from '../harness/call.mjs';
import { eventually } from '../harness/program.mjs';
import { GUEST_ADDRESS, Guest, WAIT_MS_MAX, onHost } from './guest.mjs';
import { stopAtFirstFailure } from './steps.mjs';

const TCP = `http://${GUEST_ADDRESS}:8200`;
const UNIX = `http://${GUEST_ADDRESS}:8300`;
const SOCKET = '/run/coffer-server/api.sock';
const BACKUPS = '/var/backups/coffer';

/** As in a real upgrade, the next package has other names for the modules of the bundle. */
const PACKAGES = String.raw`cd "$1"
cp "$2"/coffer_*.deb this.deb
dpkg-deb --raw-extract this.deb next
sed -i 's/^Version: .*/&+next/' next/DEBIAN/control
(
  cd next/usr/lib/coffer/program/apps/cli/dist/bundle
  echo next >../build-id
  sed -i -E 's/(-[A-Z0-9]{8})\.mjs/\1N.mjs/g' *.mjs
  for file in *-????????.mjs; do mv "$file" "$(basename "$file" .mjs)N.mjs"; done
)
dpkg-deb -Znone --build next next.deb
rm -r next`;

/**
 * A client within the guest would be slow, so an unprivileged proxy forwards to the listeners.
 * On a busy machine, emulation may exceed the time limits of any unit.
 */
const PREPARE = `
groupadd app
proxy() {
  systemd-run --uid=nobody --gid=app --socket-property=ListenStream=${GUEST_ADDRESS}:$1 \\
    /usr/lib/systemd/systemd-socket-proxyd $2
}
proxy 8200 127.0.0.1:8200
proxy 8300 ${SOCKET}
mkdir /run/systemd/system/service.d
printf '[Service]\\nTimeoutSec=${WAIT_MS_MAX}ms\\n' >/run/systemd/system/service.d/emulation.conf`;

const SETTINGS = `
listener "unix" {
  address      = "${SOCKET}"
  socket_mode  = "660"
  socket_group = "app"
}
log_file = "/var/log/coffer/server.log"
pid_file = "/run/coffer-server/pid"
`;

const DROP_IN = `[Service]
SupplementaryGroups=app
ReadWritePaths=${BACKUPS}`;

// No `timeout: Infinity` here: Node would then apply the limit of one test to the whole suite.
describe('the Debian package under systemd', () => {
  const guest = new Guest();
  const files = mkdtempSync(join(tmpdir(), 'coffer-packages-'));
  let key;
  let token;

  const api = (method, path, body, url = TCP) => must({ url, token }, method, path, body, { timeoutMs: WAIT_MS_MAX });
  const property = (name) => guest.run(`systemctl show --value --property=${name} coffer`);
  const succeeds = (script) => eventually(script, () => guest.run(`${script}; echo done`), WAIT_MS_MAX, 1000);
  const readSecret = async (url) => (await api('GET', 'secret/data/app', undefined, url)).data.data.password;

  /** A node that is starved of CPU reports a condition as unknown. */
  async function needsRestart() {
    const known = async () => {
      const { conditions } = (await api('GET', 'sys/conditions')).data;
      const found = conditions.filter(({ code }) => code === 'restart-required');
      return found.every(({ status }) => status !== 'unknown') && found;
    };
    return (await eventually('the condition is known', known, WAIT_MS_MAX, 1000)).length > 0;
  }

  async function unseal() {
    assert.equal((await api('PUT', 'sys/unseal', { key })).sealed, false);
    await eventually('the node is active', () => api('GET', 'sys/health'), WAIT_MS_MAX, 1000);
  }

  before(
    async () => {
      onHost(PACKAGES, files, await release());
      await guest.start(files);
      await guest.run(PREPARE);
    },
    { timeout: Infinity },
  );
  stopAtFirstFailure(() => guest.run('journalctl --unit="coffer*" | grep -Ev "stall|coffer-audit" | tail -n 30'));
  after(async () => {
    await guest.stop();
    rmSync(files, { recursive: true });
  });

  it('is installed, but not started', async () => {
    assert.match(await guest.run('dpkg --install /mnt/this.deb'), /systemctl enable --now coffer/);
    assert.equal(await property('ActiveState'), 'inactive');
  });

  it('listens by the time that systemd reports it as started', async () => {
    const listeners = await guest.run('systemctl enable --now coffer; ss --listening --tcp --numeric');
    assert.match(listeners, /127\.0\.0\.1:8200/);
    assert.equal((await api('GET', 'sys/seal-status')).initialized, false);
  });

  it('is initialized and unsealed, and stores a secret', async () => {
    const created = await api('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
    [key, token] = [created.keys[0], created.root_token];
    await unseal();
    await api('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await api('POST', 'secret/data/app', { data: { password: 'kept' } });
    assert.equal(await readSecret(), 'kept');
    assert.equal(await needsRestart(), false);
  });

  it('is unsealed after an upgrade that did not restart it', async () => {
    await guest.run('systemctl restart coffer');
    const pid = await property('MainPID');
    await guest.run('dpkg --install /mnt/next.deb');
    assert.equal(await property('MainPID'), pid);
    await unseal();
    assert.equal(await readSecret(), 'kept');
  });

  it('still loads modules on first use, and the UI', async () => {
    await api('POST', 'sys/mounts/transit', { type: 'transit' });
    assert.match((await api('POST', 'transit/encrypt/key', { plaintext: 'a2VwdA==' })).data.ciphertext, /^vault:v1:/);
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    await api('POST', 'auth/userpass/users/ann', { password: 'example' });
    assert.ok((await api('POST', 'auth/userpass/login/ann', { password: 'example' })).auth.client_token);
    const page = await fetch(`${TCP}/ui/`);
    assert.equal(page.status, 200);
    const [, source] = /<script[^>]* src="([^"]+)"/.exec(await page.text());
    const script = await fetch(new URL(source, page.url));
    assert.equal(script.status, 200);
    assert.match(script.headers.get('content-type'), /javascript/);
    assert.ok(await script.text());
  });

  it('reports that it needs a restart', async () => {
    assert.equal(await needsRestart(), true);
  });

  it('restarts with a Unix listener, a log file and a PID file, and clears the condition', async () => {
    await guest.run(`
      install -m 640 -g coffer <(echo '${SETTINGS}') /etc/coffer/more.hcl
      install -d -o coffer ${BACKUPS}
      echo '${DROP_IN}' | systemctl edit --runtime --stdin coffer
      systemctl restart coffer`);
    await unseal();
    assert.equal(await needsRestart(), false);
    assert.equal(await readSecret(UNIX), 'kept');
    assert.equal(await guest.run(`stat --format='%U %G %a' ${SOCKET}`), 'coffer app 660');
    assert.equal(await guest.run('cat /run/coffer-server/pid'), await property('MainPID'));
    assert.match(await guest.run('cat /var/log/coffer/server.log'), /unsealed/);
  });

  it('deletes the previous build after the restart', async () => {
    // The cleanup is still running if it has a job.
    await succeeds('test -z "$(systemctl list-jobs --no-legend coffer-cleanup.service)"');
    assert.equal(await guest.run('ls /usr/lib/coffer/builds'), 'next');
  });

  it('audits to a file and to syslog', async () => {
    await api('PUT', 'sys/audit/file', { type: 'file', options: { file_path: '/var/log/coffer/audit.log' } });
    await api('PUT', 'sys/audit/syslog', { type: 'syslog', options: { tag: 'coffer-audit' } });
    const { request_id: id } = await api('GET', 'secret/data/app');
    assert.equal(await guest.run(`grep --count ${id} /var/log/coffer/audit.log`), '2');
    await succeeds(`journalctl --identifier=coffer-audit | grep ${id}`);
  });

  it('reopens the audit log on a reload', async () => {
    await guest.run('mv /var/log/coffer/audit.log{,.1}; systemctl reload coffer');
    await succeeds('test -e /var/log/coffer/audit.log');
    const { request_id: id } = await api('GET', 'secret/data/app');
    assert.equal(await guest.run(`grep --count ${id} /var/log/coffer/audit.log`), '2');
  });

  it('saves a snapshot to a directory that ReadWritePaths adds', async () => {
    const schedule = { interval: '1h', storage_type: 'local', path_prefix: BACKUPS, local_max_space: 1e8 };
    await api('POST', 'sys/storage/raft/snapshot-auto/config/local', schedule);
    const finished = async () => {
      const { data } = await api('GET', 'sys/storage/raft/snapshot-auto/status/local');
      return (data.last_snapshot_url || data.last_snapshot_error) && data;
    };
    const status = await eventually('the snapshot ends', finished, WAIT_MS_MAX, 1000);
    assert.ok(!status.last_snapshot_error, status.last_snapshot_error);
    await guest.run(`test -s ${status.last_snapshot_url}`);
  });

  it('stops gracefully, and has never crashed', async () => {
    assert.equal(await property('NRestarts'), '0');
    await guest.run('systemctl stop coffer');
    assert.equal(await property('Result'), 'success');
    assert.doesNotMatch(await guest.run('journalctl --unit=coffer'), /Failed with result/);
  });

  it('is purged, except for its data', async () => {
    await guest.run(`systemctl revert coffer; rm -r /etc/coffer/more.hcl ${BACKUPS}; dpkg --purge coffer`);
    assert.equal(await property('LoadState'), 'not-found');
    const left = await guest.run(
      'find /etc /usr/bin /usr/lib /run /var -maxdepth 4 -name "*coffer*" -prune -print | sort',
    );
    assert.equal(left, '/var/lib/coffer\n/var/log/coffer');
    assert.notEqual(await guest.run('ls /var/lib/coffer'), '');
  });
});
