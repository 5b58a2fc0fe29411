/** The calendar of what ends, as programs subscribe to it, read by another library; its password is in no log. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

/** Prints the time and the summary of each event. */
const READ = `
import sys, icalendar
for event in icalendar.Calendar.from_ical(sys.stdin.buffer.read()).walk("VEVENT"):
    print(event.decoded("dtstart").isoformat(), event["summary"], event["uid"])
`;

let folder;
let server;
const ask = async (method, path, body) => {
  const { status, body: answer } = await call(server.url, method, path, { token: 'root', body });
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(answer)}`);
  return answer?.data;
};

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'coffer-calendar-'));
  server = await startDevServer();
});
after(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

it('tells calendars what ends, by a password that no log has', async () => {
  const log = join(folder, 'audit.log');
  await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: log } });
  await ask('POST', 'sys/mounts/pki', { type: 'pki' });
  await ask('POST', 'pki/root/generate/internal', { common_name: 'Grüße, Root; "1"', key_type: 'ec' });
  await ask('POST', 'pki/roles/any', { allow_any_name: true, key_type: 'ec' });
  const { expiration, serial_number: serial } = await ask('POST', 'pki/issue/any', {
    common_name: 'www.example.com',
    ttl: '24h',
  });
  const { password } = await ask('POST', 'pki/config/calendar', {});
  const address = `${server.url.replace('://', `://any:${password}@`)}/v1/pki/calendar`;
  const calendar = execFileSync('curl', ['-sf', address]);
  const python = join(
    pythonPrograms('e2e-calendar', join(import.meta.dirname, 'python/calendar-requirements.txt')),
    'python',
  );
  const [first, second, ...more] = execFileSync(python, ['-c', READ], { input: calendar, encoding: 'utf8' })
    .trim()
    .split('\n');
  const time = new Date(expiration * 1000).toISOString().replace('.000Z', '+00:00');
  assert.equal(
    first,
    `${time} Certificate of www.example.com expires ${serial.replaceAll(':', '-')}@certificates.coffer`,
  );
  assert.match(second, /Certificate of Grüße, Root; "1" expires/);
  assert.deepEqual(more, []);
  const said = readFileSync(log, 'utf8') + server.process.log;
  assert.match(said, /pki\/calendar/);
  for (const secret of [password, Buffer.from(`any:${password}`).toString('base64')]) assert.ok(!said.includes(secret));
});
