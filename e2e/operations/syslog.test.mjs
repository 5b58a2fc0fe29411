/** The audit device `syslog` before a real rsyslogd. The server has a `/dev` of its own, so the machine's log is left alone. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';

const UNSHARE = ['unshare', '--mount', '--propagation', 'private'];
const canMount = spawnSync(UNSHARE[0], [...UNSHARE.slice(1), 'true']).status === 0;

const SEE_OWN_DEV = `dev=$1; shift
for name in null urandom; do : > "$dev/$name" && mount --bind "/dev/$name" "$dev/$name" || exit 1; done
mount --rbind "$dev" /dev && exec "$@"`;

describe('rsyslogd', { skip: !canMount && 'needs root, for a mount namespace' }, () => {
  let folder;
  let server;
  let rsyslogd;
  const at = (name) => join(folder, name);
  const ask = (method, path, body) => call(server.url, method, path, { token: 'root', body });

  async function startRsyslogd() {
    rsyslogd = new ServerProcess(['/usr/sbin/rsyslogd', '-n', '-iNONE', '-f', at('rsyslog.conf')], at('rsyslogd.log'));
    await eventually('rsyslogd listens', () => existsSync(at('dev/log')));
  }

  /** What rsyslogd made of the messages with this path: facility, severity, program, process and entry. */
  async function heard(path, count) {
    const lines = () =>
      (existsSync(at('heard')) ? readFileSync(at('heard'), 'utf8') : '')
        .split('\n')
        .slice(0, -1)
        .filter((line) => line.includes(`"path":"${path}"`));
    await eventually(`${count} entries of ${path}`, () => lines().length >= count);
    return lines().map((line) => ({ from: line.slice(0, line.indexOf('|')), ...JSON.parse(line.split('|')[1]) }));
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-syslog-'));
    mkdirSync(at('dev'));
    writeFileSync(
      at('rsyslog.conf'),
      `global(maxMessageSize="64k" workDirectory="${folder}")
module(load="imuxsock" SysSock.Name="${at('dev/log')}")
template(name="parts" type="string" string="%syslogfacility-text%.%syslogseverity-text% %programname% %procid%|%msg%\\n")
action(type="omfile" file="${at('heard')}" template="parts")
`,
    );
    await startRsyslogd();
    const command = [...UNSHARE, 'sh', '-c', SEE_OWN_DEV, 'sh', at('dev'), ...serverCommand()];
    server = await startDevServer({ command });
    const options = { facility: 'local3', tag: 'coffer-audit' };
    assert.equal((await ask('PUT', 'sys/audit/syslog', { type: 'syslog', options })).status, 204);
  });
  after(async () => {
    await server?.stop();
    if (rsyslogd?.alive) await rsyslogd.end();
    rmSync(folder, { recursive: true, force: true });
  });

  it('reads facility, tag and both entries, also those beyond its usual 8 KiB', async () => {
    const data = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`größe-${index}`, 'canary']));
    const { body } = await ask('POST', 'secret/data/long', { data });
    const { hash } = (await ask('POST', 'sys/audit-hash/syslog', { input: 'canary' })).body.data;
    const entries = await heard('secret/data/long', 2);
    const sender = `local3.info coffer-audit ${server.process.pid}`;
    assert.deepEqual(
      entries.map(({ from, type, request }) => [from, type, request.id, request.data.data['größe-199']]),
      ['request', 'response'].map((type) => [sender, type, body.request_id, hash]),
    );
  });

  it('gets all entries of more requests at once than its socket holds', async () => {
    const answers = await Promise.all(Array.from({ length: 50 }, () => ask('GET', 'auth/token/lookup-self')));
    const ids = (await heard('auth/token/lookup-self', 100)).map(({ request }) => request.id);
    assert.deepEqual(ids.sort(), answers.flatMap(({ body }) => [body.request_id, body.request_id]).sort());
  });

  it('is needed for answers, and is found again after its restart', async () => {
    await rsyslogd.end();
    assert.equal((await ask('GET', 'auth/token/lookup-self')).status, 500);
    await startRsyslogd();
    await eventually('it is served', async () => (await ask('GET', 'sys/audit')).status === 200);
    await heard('sys/audit', 2);
    assert.match(readFileSync(at('heard'), 'utf8'), /"type":"gap"/);
  });
});
