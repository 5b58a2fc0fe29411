import { spawnSync } from 'node:child_process';
import {
  chmod,
  chown,
  link,
  mkdir,
  mkdtemp,
  readFile,
  readdir,
  rename,
  rm,
  stat,
  statfs,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { jest } from '@jest/globals';
import { silentLog, systemClock } from '@coffer/kernel';
import type { AuditDeviceContext } from '@coffer/sdk';
import { FileDevice, parseFileOptions } from './file-device.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coffer-audit-'));
});
afterEach(() => rm(folder, { recursive: true }));

const at = (name: string): string => join(folder, name);
/** Where files may lie is `log-place.spec.ts`'s matter. */
const context = (standing: AuditDeviceContext['standing'] = 'new'): AuditDeviceContext => ({
  clock: systemClock,
  log: silentLog,
  logFolders: [folder],
  standing,
});
const linesOf = async (name: string): Promise<readonly string[]> =>
  (await readFile(at(name), 'utf8')).split('\n').slice(0, -1);
const modeOf = async (name: string): Promise<number> => (await stat(at(name))).mode & 0o7777;

it.each([
  ['/dev/stderr', 'stderr'],
  ['STDERR', 'stderr'],
  ['/dev//fd/2', 'stderr'],
  ['/proc/self/fd/1', 'stdout'],
] as const)('writes %s to the %s of the process', async (path, stream) => {
  const device = await FileDevice.open(parseFileOptions({ path }), context());
  const write = jest.spyOn(process[stream], 'write').mockImplementation((...args: unknown[]) => {
    (args[1] as () => void)();
    return true;
  });
  try {
    await device.write('entry');
    expect(write.mock.calls.map(([text]) => text)).toContain('entry\n');
  } finally {
    write.mockRestore();
  }
});

it('rejects the other descriptors of the process', async () => {
  await expect(FileDevice.open(parseFileOptions({ path: '/dev/fd/12' }), context())).rejects.toThrow('file_path');
});

describe('parseFileOptions', () => {
  it('takes absolute paths, under both names, stdout and discard', () => {
    expect(parseFileOptions({ file_path: '/var/log/a.log' })).toEqual({ path: '/var/log/a.log', mode: 0o600 });
    expect(parseFileOptions({ path: 'stdout' })).toEqual({ path: 'stdout', mode: 0o600 });
    expect(parseFileOptions({ path: '/dev/stdout' }).path).toBe('stdout');
    expect(parseFileOptions({ path: '/dev/null' }).path).toBe('discard');
    expect(parseFileOptions({ file_path: 'discard', mode: '0640' }).mode).toBe(0o640);
    expect(parseFileOptions({ file_path: '/a', mode: '0' }).mode).toBe(0);
  });

  it('says which absolute path a relative one stands for', () => {
    expect(() => parseFileOptions({ file_path: './audit.log' })).toThrow(`"${process.cwd()}/audit.log"`);
  });

  it.each([{}, { file_path: '' }, { file_path: 'audit.log' }, { file_path: '../audit.log' }, { file_path: './x' }])(
    'refuses the path of %j',
    (options) => {
      expect(() => parseFileOptions(options)).toThrow('file_path');
    },
  );

  it.each(['0700', '755', '0610', '0601', '4600', '2600', '1600', '0x1ff', '888', '-1', 'rw', '0600 '])(
    'refuses the mode %j',
    (mode) => {
      expect(() => parseFileOptions({ file_path: '/a', mode })).toThrow('mode');
    },
  );
});

const LINE = '{"time":"2026-01-01T00:00:00.000Z"}\n';

describe('FileDevice', () => {
  it('appends lines in their order, many at once', async () => {
    await writeFile(at('a.log'), '{"time":"before"}\n');
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    const lines = Array.from({ length: 500 }, (_, index) => `{"line":${String(index)}}`);
    await Promise.all(lines.map((line) => device.write(line)));
    expect(await linesOf('a.log')).toEqual(['{"time":"before"}', ...lines]);
    await device.close();
  });

  it('writes letters of several bytes whole, in short and long lines', async () => {
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    const lines = [3, 174_000, 200_000, 1].map((length) => '€'.repeat(length));
    for (const line of lines) await device.write(line);
    expect(await linesOf('a.log')).toEqual(lines);
    await device.close();
  });

  it.each([
    ['a key', '-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIA==\n-----END PRIVATE KEY-----\n'],
    ['a script', '#!/bin/sh\necho {"a":1}\n'],
    ['a table of cron', '* * * * * root true {"a":1}\n'],
    ['the manifest of a store', 'MANIFEST-000005\n'],
    ['bytes', '\u0000\u0001{"'],
    ['an authorized key', 'ssh-ed25519 AAAA {"a":1}\n'],
    ['a document in JSONx', '<json:object xmlns:json="http://www.ibm.com/xmlns/prod/2009/jsonx">\n'],
    ['settings that begin like an entry', '{"auth":{"method":"approle"},"address":"a"}\n'],
    ['text after blank lines', `${'\n'.repeat(130)}text\n`],
    ['settings', '{"keys":["k"]}\n'],
    ['settings in many lines', '{\n  "name": "x"\n}\n'],
  ])('neither appends to a file that holds %s, nor changes its mode', async (_, content) => {
    await writeFile(at('other.log'), content);
    await chmod(at('other.log'), 0o644);
    await expect(FileDevice.open({ path: at('other.log'), mode: 0o600 }, context())).rejects.toThrow(
      'not an audit log',
    );
    expect([await readFile(at('other.log'), 'utf8'), await modeOf('other.log')]).toEqual([content, 0o644]);
  });

  it.each([
    '{"request":{"id":"a"},"time":"t","type":"request"}',
    '{"auth":{"token_type":"default"},"type":"request"}',
    '{"error":"permission denied","type":"response"}',
  ])("continues a log of Vault's that begins with %s", async (line) => {
    await writeFile(at('vault.log'), `${line}\n`, { mode: 0o600 });
    await (await FileDevice.open({ path: at('vault.log'), mode: 0o600 }, context())).close();
    expect(await readFile(at('vault.log'), 'utf8')).toBe(`${line}\n`);
  });

  it.each([
    LINE,
    `@cee: ${LINE}`,
    `coffer ${LINE}`,
    `\n${LINE}`,
    `{"ti\n${LINE}`,
    '{',
    '@cee: <json:object name="auth">',
  ])('goes on with a log that begins with %j', async (content) => {
    await writeFile(at('a.log'), content);
    await (await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context())).close();
  });

  it('begins a line of its own after half a line that a killed process left', async () => {
    await writeFile(at('a.log'), `${LINE}{"time":"2026`);
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    await device.write('{"time":"next"}');
    expect((await linesOf('a.log')).slice(1)).toEqual(['{"time":"2026', '{"time":"next"}']);
    await device.close();
  });

  it('leaves the mode of what is no file alone', async () => {
    const before = (await stat('/dev/null')).mode;
    const device = await FileDevice.open({ path: '/dev/null', mode: 0o600 }, context('older'));
    await device.write('{}');
    await device.close();
    expect((await stat('/dev/null')).mode).toBe(before);
  });

  const NOBODY = 65534;
  const isRoot = process.getuid?.() === 0;
  const planted: readonly (readonly [string, string, (path: string) => unknown])[] = [
    ['a pipe', 'not a device or a pipe', (path) => spawnSync('mkfifo', [path])],
    [
      'a file with another name',
      'hard links',
      (path) => writeFile(at('other'), '').then(() => link(at('other'), path)),
    ],
    ...(isRoot
      ? [
          [
            "another user's file",
            'another user',
            (path: string) => writeFile(path, '').then(() => chown(path, NOBODY, NOBODY)),
          ] as const,
        ]
      : []),
  ];
  it.each(planted)('writes nothing to %s, also in the place of a file that was rotated', async (_, reason, plant) => {
    await plant(at('planted.log'));
    for (const standing of ['new', 'kept'] as const)
      await expect(FileDevice.open({ path: at('planted.log'), mode: 0o600 }, context(standing))).rejects.toThrow(
        reason,
      );
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    await rename(at('a.log'), at('a.log.1'));
    await rename(at('planted.log'), at('a.log'));
    await expect(device.reopen()).rejects.toThrow(reason);
    await expect(device.write('{"time":"secret"}')).rejects.toThrow(reason);
    expect((await stat(at('a.log'))).size).toBe(0);
    await device.close();
  });

  it('fails for an older pipe that nobody reads, and does not hang', async () => {
    spawnSync('mkfifo', [at('pipe.log')]);
    const device = await FileDevice.open({ path: at('pipe.log'), mode: 0 }, context('older'));
    await expect(device.write('x'.repeat(2 ** 20))).rejects.toMatchObject({ code: 'EAGAIN' });
    await device.close();
  });

  it('gives up a write that takes too long, and all others until it comes to an end', async () => {
    const timers: (() => void)[] = [];
    const clock = { ...systemClock, after: (_: number, run: () => void) => (timers.push(run), () => undefined) };
    const ends: (() => void)[] = [];
    const { write } = process.stdout;
    process.stdout.write = ((_: string, end: () => void) => ends.push(end) > 0) as typeof write;
    try {
      const device = await FileDevice.open({ path: 'stdout', mode: 0 }, { ...context(), clock });
      const first = [device.write('one'), device.write('two')];
      await new Promise((resolve) => setImmediate(resolve));
      timers[0]?.();
      for (const line of [...first, device.write('three')]) await expect(line).rejects.toThrow('timed out after 10 s');
      expect(ends).toHaveLength(1);
      ends[0]?.();
      await new Promise((resolve) => setImmediate(resolve));
      const later = device.write('four');
      await new Promise((resolve) => setImmediate(resolve));
      ends[1]?.();
      await later;
    } finally {
      process.stdout.write = write;
    }
  });

  it('makes files that only their owner reads, and narrows one that was wider', async () => {
    const device = await FileDevice.open({ path: at('new.log'), mode: 0o600 }, context());
    expect(await modeOf('new.log')).toBe(0o600);
    await device.close();
    await writeFile(at('wide.log'), '', { mode: 0o644 });
    await chmod(at('wide.log'), 0o644);
    await (await FileDevice.open({ path: at('wide.log'), mode: 0o640 }, context())).close();
    expect(await modeOf('wide.log')).toBe(0o640);
    await chmod(at('wide.log'), 0o644);
    await (await FileDevice.open({ path: at('wide.log'), mode: 0 }, context())).close();
    expect(await modeOf('wide.log')).toBe(0o644);
  });

  it('writes to a new file after a rotation and a signal', async () => {
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    await device.write('one');
    await rename(at('a.log'), at('a.log.1'));
    await device.write('two');
    await Promise.all([device.reopen(), device.reopen(), device.write('three')]);
    await device.write('four');
    expect(await linesOf('a.log.1')).toEqual(expect.arrayContaining(['one', 'two']));
    expect([...(await linesOf('a.log.1')), ...(await linesOf('a.log'))]).toEqual(['one', 'two', 'three', 'four']);
    await device.close();
  });

  it('loses no line to a signal that arrives while a write checks whether the file was moved', async () => {
    let nowMs = 0;
    const clock = { ...systemClock, monotonicMs: () => (nowMs += 1000) };
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, { ...context(), clock });
    const written = device.write('{"time":"one"}');
    await new Promise(setImmediate);
    await Promise.all([written, device.reopen()]);
    expect(await linesOf('a.log')).toEqual(['{"time":"one"}']);
    await device.close();
  });

  it('makes room by itself once the file is large or old, and loses no line', async () => {
    let nowMs = Date.now();
    const clock = { ...systemClock, nowMs: () => nowMs };
    const options = parseFileOptions({ file_path: at('r.log'), rotate_bytes: '1048576', rotate_duration: '1h' });
    const device = await FileDevice.open(options, { ...context(), clock });
    const long = `{"time":"${'x'.repeat(1_100_000)}"}`;
    for (const line of [long, '{"time":"two"}']) await device.write(line);
    nowMs += 3_700_000;
    await device.write('{"time":"three"}');
    expect(await device.files()).toHaveLength(3);
    await device.close();
    const archives = (await readdir(folder)).filter((name) => /^r-\d{19}\.log$/.test(name)).sort();
    expect(await Promise.all(archives.map(linesOf))).toEqual([[long], ['{"time":"two"}']]);
    expect(await linesOf('r.log')).toEqual(['{"time":"three"}']);
  });

  it('writes on where the file cannot be moved, and does not try at each write', async () => {
    // With a time in it the name is too long.
    const path = at(`${'x'.repeat(240)}.log`);
    const warnings: string[] = [];
    const log = { ...silentLog, warn: (text: string) => void warnings.push(text) };
    const device = await FileDevice.open(
      { path, mode: 0o600, rotation: { bytesMax: 1, ageMsMax: 0 } },
      { ...context(), log },
    );
    for (const time of ['one', 'two', 'three']) await device.write(`{"time":"${time}"}`);
    await device.close();
    expect(await linesOf(basename(path))).toHaveLength(3);
    expect(warnings).toEqual([expect.stringContaining('failed to rotate')]);
  });

  it.each([{ rotate_bytes: '10' }, { rotate_bytes: 'many' }, { rotate_duration: '1s' }, { rotate_duration: 'daily' }])(
    'refuses to rotate by %j',
    (rotation) => {
      expect(() => parseFileOptions({ file_path: '/a', ...rotation })).toThrow('expected a');
    },
  );

  it('notices a file that was deleted, by itself', async () => {
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    await device.write('lost');
    await rm(at('a.log'));
    for (let line = 0; line < 64; line++) await device.write(String(line));
    expect(await linesOf('a.log')).toContain('63');
    await device.close();
  });

  it('notices that with the first line after a quiet second', async () => {
    let nowMs = 0;
    const clock = { ...systemClock, monotonicMs: () => nowMs };
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, { ...context(), clock });
    await device.write('before');
    await rm(at('a.log'));
    nowMs += 1000;
    await device.write('after');
    await device.close();
    expect(await linesOf('a.log')).toEqual(['after']);
  });

  it.each([
    ['a folder', 'folder.log', 'EISDIR'],
    ['a file as a folder', 'file/a.log', 'ENOTDIR'],
  ])('says why it cannot open %s, and not what lies there', async (_, name, code) => {
    await writeFile(at('file'), 'what lies there');
    await mkdir(at('folder.log'));
    const path = at(name);
    await expect(FileDevice.open({ path, mode: 0o600 }, context())).rejects.toMatchObject({
      name: 'RequestError',
      clientTexts: [`sanity check failed; unable to open "${path}" for writing: ${code}`],
    });
  });

  it('makes missing folders for its user alone, but none that vanish while it writes', async () => {
    const device = await FileDevice.open({ path: at('a/b/a.log'), mode: 0o644 }, context());
    expect([await modeOf('a'), await modeOf('a/b')]).toEqual([0o700, 0o700]);
    await rename(at('a'), at('away'));
    await expect(device.reopen()).rejects.toMatchObject({ code: 'ENOENT' });
    await device.close();
    await (await FileDevice.open({ path: at('a/b/a.log'), mode: 0o600 }, context('kept'))).close();
    expect(await readdir(at('a/b'))).toEqual(['a.log']);
  });

  it('rejects lines that a full disk does not take, all of them (needs Linux: /dev/full)', async () => {
    // Every write to this device of Linux fails with ENOSPC.
    await symlink('/dev/full', at('full'));
    const device = await FileDevice.open({ path: at('full'), mode: 0 }, context('older'));
    const written = await Promise.allSettled([device.write('one'), device.write('two')]);
    expect(written.map((result) => result.status === 'rejected' && (result.reason as { code: string }).code)).toEqual([
      'ENOSPC',
      'ENOSPC',
    ]);
    // Once there is room, lines go on, on lines of their own.
    await rm(at('full'));
    await device.reopen();
    await device.write('three');
    expect((await linesOf('full')).filter((line) => line !== '')).toEqual(['three']);
    expect((await linesOf('full'))[0]).toBe('');
    await device.close();
  });

  it('tries again to open a file whose folder was away', async () => {
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    await device.write('{"time":"one"}');
    await rename(folder, `${folder}-away`);
    await expect(device.reopen()).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(device.write('two')).rejects.toMatchObject({ code: 'ENOENT' });
    await rename(`${folder}-away`, folder);
    await device.write('three');
    expect(await linesOf('a.log')).toEqual(['{"time":"one"}', 'three']);
    await device.close();
  });

  it('knows how much room its disk has, and that a word or a device of the machine fills none', async () => {
    const device = await FileDevice.open({ path: at('a.log'), mode: 0o600 }, context());
    const { bavail, bsize, blocks } = await statfs(folder);
    const room = await device.room();
    expect(room?.totalBytes).toBe(blocks * bsize);
    expect(Math.abs((room?.freeBytes ?? 0) - bavail * bsize)).toBeLessThan(blocks * bsize * 0.05);
    await device.close();
    for (const path of ['/dev/null', 'discard', 'stdout']) {
      const other = await FileDevice.open({ path, mode: 0o600 }, context('older'));
      expect(await other.room()).toBeUndefined();
      await other.close();
    }
  });

  it('writes nothing for discard', async () => {
    const device = await FileDevice.open({ path: 'discard', mode: 0o600 }, context());
    await device.write('x');
    await device.reopen();
    await device.close();
    expect(await readdir(folder)).toEqual([]);
  });
});
