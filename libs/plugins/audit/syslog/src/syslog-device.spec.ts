import { closeSync, readSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog, systemClock } from '@coffer/kernel';
import type { AuditDeviceContext } from '@coffer/sdk';
import { SyslogDevice } from './syslog-device.ts';
import { parseSyslogOptions } from './syslog-options.ts';
import { openDatagram } from '@coffer/unix-datagram';

const context: AuditDeviceContext = { clock: systemClock, log: silentLog, logFolders: [], standing: 'new' };

let folder: string;
let path: string;
let receiver: number;

const received = (): string => {
  const buffer = Buffer.alloc(2 ** 18);
  return buffer.toString('utf8', 0, readSync(receiver, buffer));
};
const open = (options: Readonly<Record<string, string>> = {}): SyslogDevice =>
  SyslogDevice.open(parseSyslogOptions(options), context, path);

describe('parseSyslogOptions', () => {
  it('has the defaults of Vault, and takes names in any case', () => {
    expect(parseSyslogOptions({})).toEqual({ facility: 4, tag: 'vault' });
    expect(parseSyslogOptions({ facility: 'local0', tag: 'vault-prod' })).toEqual({ facility: 16, tag: 'vault-prod' });
    expect(parseSyslogOptions({ facility: 'LOCAL7' }).facility).toBe(23);
  });

  it.each(['', 'local8', '4', 'auth '])('refuses the facility %j', (facility) => {
    expect(() => parseSyslogOptions({ facility })).toThrow('invalid syslog facility');
  });

  it.each(['', 'a b', 'a:', 'a\n<0>b', 'a[1]', 'x'.repeat(49)])('refuses the tag %j', (tag) => {
    expect(() => parseSyslogOptions({ tag })).toThrow('"tag"');
  });
});

describe('SyslogDevice (needs Linux: Unix datagrams)', () => {
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coffer-syslog-'));
    path = join(folder, 'log');
    receiver = openDatagram(path, 'bind');
  });
  afterEach(async () => {
    closeSync(receiver);
    await rm(folder, { recursive: true });
  });

  it('sends each line as one message, in their order', async () => {
    const device = open({ facility: 'local0', tag: 'coffer' });
    await Promise.all([device.write('{"a":1}'), device.write('{"b":"ü"}')]);
    const pid = String(process.pid);
    expect(received()).toMatch(
      new RegExp(`^<134>[A-Z][a-z]{2} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d coffer\\[${pid}\\]: {"a":1}$`),
    );
    expect(received()).toContain(': {"b":"ü"}');
    await device.close();
  });

  it('is not opened where no system log listens', async () => {
    await rm(path);
    expect(open).toThrow('ENOENT');
  });

  it('finds a system log that was started anew, and fails while there is none', async () => {
    const device = open();
    closeSync(receiver);
    await expect(device.write('one')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    await rm(path);
    await expect(device.write('two')).rejects.toMatchObject({ code: 'ENOENT' });
    receiver = openDatagram(path, 'bind');
    await device.write('three');
    expect(received()).toContain(': three');
    await device.reopen();
    await device.write('four');
    expect(received()).toContain(': four');
    await device.close();
  });

  it('waits for a full queue, but not for ever, and only once', async () => {
    const device = open();
    const lines = Array.from({ length: 5_000 }, (_, line) => device.write(String(line)));
    const settled = Promise.allSettled(lines);
    await new Promise((resolve) => setTimeout(resolve, 50));
    // What is read makes room for as many.
    expect(received()).toMatch(/: 0$/);
    expect(received()).toMatch(/: 1$/);
    // A wait for each line would take hours, and end the test.
    const results = await settled;
    const failed = results.filter(({ status }) => status === 'rejected').length;
    expect(failed).toBeGreaterThan(0);
    await expect(device.write('late')).rejects.toThrow('timed out after 2 s');
    for (let line = 2; line < 5_000 - failed; line++) expect(received()).toMatch(new RegExp(`: ${String(line)}$`));
    await device.write('next');
    expect(received()).toContain(': next');
    await device.close();
  });

  it('says so where a line is too long for a message, and goes on', async () => {
    const device = open();
    await expect(device.write('x'.repeat(2 ** 20))).rejects.toMatchObject({ code: 'EMSGSIZE' });
    await device.write('short');
    expect(received()).toContain(': short');
    await device.close();
  });
});
