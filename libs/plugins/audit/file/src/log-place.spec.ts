import { mkdir, mkdtemp, readFile, readdir, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog, systemClock } from '@coffer/kernel';
import type { AuditDeviceContext } from '@coffer/sdk';
import { FileDevice } from './file-device.ts';
import { makeFolder } from './log-folder.ts';
import { LOG_NAME_RULE, placeOf } from './log-place.ts';

let folder: string;
let warnings: string[];
beforeEach(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'coffer-place-')));
  warnings = [];
  for (const name of ['logs', 'logs/app', 'logs/profile.d', 'logs/.ssh', 'other']) await mkdir(join(folder, name));
});
afterEach(() => rm(folder, { recursive: true }));

const at = (name: string): string => join(folder, name);
const context = (standing: AuditDeviceContext['standing'], logFolders = [at('logs')]): AuditDeviceContext => ({
  clock: systemClock,
  log: { ...silentLog, warn: (text) => void warnings.push(text) },
  logFolders,
  standing,
});

describe('placeOf', () => {
  it.each([
    'logs/audit.log',
    'logs/app/vault_audit.log',
    'logs/app/../audit-1.json',
    'logs/2026-audit.log',
    'logs/2026-12-17.log',
    'logs/audit-2026-12-17T10:00:00.log',
    'logs/vault_r4.json',
    'logs/1.jsonl',
    'logs/COFFER.JSON',
    'logs/audit.txt',
    'logs/audit.log.1',
    'logs/audit.log-20261217',
    'logs/vault.json.2026-12-17.2',
    'logs/new/deep/a.log',
  ])('lets lines go to %s', async (name) => {
    await expect(placeOf(at(name), context('new'))).resolves.toBe(at(name));
  });

  it.each([
    ['other/audit.log', 'audit_log_folders'],
    ['logs/../other/audit.log', 'audit_log_folders'],
    ['logs-2.log', 'audit_log_folders'],
    ['logs/profile.d/x.log', 'no directory in the path'],
    ['logs/.ssh/x.log', 'no directory in the path'],
    ['logs/profile.d/x.sh', 'no directory in the path'],
    ['logs/new/.ssh/x.log', 'no directory in the path'],
    ['logs/new/cron.d/x.log', 'no directory in the path'],
    ['logs/x.sh', LOG_NAME_RULE],
  ])('refuses %s', async (name, text) => {
    await expect(placeOf(at(name), context('new'))).rejects.toThrow(text);
    // An older device goes on.
    await expect(placeOf(at(name), context('older'))).resolves.toBe(at(name));
    expect(warnings).toHaveLength(1);
  });

  it('refuses names that mean something to programs', async () => {
    const start =
      'x.sh .bashrc .audit.log profile vault audit authorized_keys crontab audit.sh audit.log.sh audit.log.1.sh';
    const settings = 'audit.log.d audit.json.conf peers.json package.json x.log.json requirements.txt';
    const database = '000123.log 000123.log.1 LOG CURRENT MANIFEST-000001';
    const names = [start, settings, database, 'audit.log~ -audit.log a$(id).log'].join(' ').split(' ');
    for (const name of [...names, 'a b.log', 'a\n.log'])
      await expect(placeOf(at(`logs/${name}`), context('new'))).rejects.toThrow(LOG_NAME_RULE);
  });

  it('says the same of all places elsewhere, whatever lies there', async () => {
    await writeFile(at('other/file'), '');
    await symlink(at('other/loop'), at('other/loop'));
    for (const name of ['audit.log', 'none/audit.log', 'file/audit.log', 'file', 'loop', 'loop/audit.log'])
      await expect(placeOf(at(`other/${name}`), context('new'))).rejects.toThrow(`${name}": expected a file under`);
  });

  it('goes by the rule that the documentation tells', async () => {
    const text = await readFile(join(import.meta.dirname, '../../../../../docs/operations/audit.md'), 'utf8');
    expect(text.replaceAll('`', '').replaceAll(/\s+/g, ' ')).toContain(LOG_NAME_RULE);
  });

  it('judges where links lead, and takes none in the place of the file', async () => {
    await symlink(at('other'), at('logs/out'));
    await symlink(at('logs/app'), at('in'));
    await symlink(at('other/x.log'), at('logs/x.log'));
    await writeFile(at('other/x.log'), '');
    await expect(placeOf(at('logs/out/a.log'), context('new'))).rejects.toThrow('audit_log_folders');
    await expect(placeOf(at('in/a.log'), context('new'))).resolves.toBe(at('logs/app/a.log'));
    for (const standing of ['new', 'kept'] as const)
      await expect(placeOf(at('logs/x.log'), context(standing))).rejects.toThrow('is a symbolic link');
    await expect(placeOf(at('logs/x.log'), context('older'))).resolves.toBe(at('other/x.log'));
  });

  it('lets a device go on after its folder was taken from the setting, with a warning', async () => {
    await expect(placeOf(at('logs/a.log'), context('kept', [at('other')]))).resolves.toBe(at('logs/a.log'));
    expect(warnings).toHaveLength(1);
  });

  it('names no folder where there is none', async () => {
    await expect(placeOf(at('logs/a.log'), context('new', []))).rejects.toThrow('lists no directory');
  });
});

describe("the server's own directories", () => {
  const anywhere = (standing: AuditDeviceContext['standing'], logFolders = ['/']): AuditDeviceContext => ({
    ...context(standing, logFolders),
    reservedFolders: [
      { path: at('data-link'), purpose: 'data' },
      { path: at('plugins'), purpose: 'plugin' },
      { path: at('logs'), purpose: 'configuration', isShallow: true },
    ],
  });
  beforeEach(async () => {
    await symlink(at('other'), at('data-link'));
    await symlink(at('other'), at('logs/app/detour'));
  });

  it.each(['audit.log', 'other-2/audit.log', 'logs/app/audit.log'])('leave %s to audit logs', async (name) => {
    await expect(placeOf(at(name), anywhere('new'))).resolves.toBe(at(name));
  });

  it.each([
    ['data-link/restore/audit.log', 'data'],
    ['other/new/audit.log', 'data'],
    ['logs/app/detour/raft/audit.log', 'data'],
    ['logs/app/../../other/raft/audit.log', 'data'],
    ['plugins/audit.log', 'plugin'],
    ['logs/audit.log', 'configuration'],
  ])('take no %s, with or without audit_log_folders', async (name, purpose) => {
    for (const folders of [['/'], [folder]])
      await expect(placeOf(at(name), anywhere('new', folders))).rejects.toThrow(`server's ${purpose} directory`);
  });

  it.each(['other/vault_audit.log', 'other/logs/audit.log'])('leave %s, and warn of the shared disk', async (name) => {
    const told: string[] = [];
    await expect(placeOf(at(name), { ...anywhere('new'), warn: (text) => told.push(text) })).resolves.toBe(at(name));
    expect(told).toEqual([expect.stringContaining('fills the disk')]);
  });

  it.each(['000003.log', 'version.json', 'LOG'])("leave no name of the database's files: %s", async (name) => {
    await expect(placeOf(at(`other/${name}`), anywhere('new'))).rejects.toThrow('expected a file name');
  });

  it('keep a device that was enabled there before, with a warning', async () => {
    await expect(placeOf(at('other/new/audit.log'), anywhere('kept'))).resolves.toBe(at('other/new/audit.log'));
    expect(warnings).toHaveLength(1);
  });

  it('take no device whose directory has become a link into them', async () => {
    await expect(placeOf(at('logs/app/detour/raft/audit.log'), anywhere('kept'))).rejects.toThrow('data directory');
  });
});

describe('makeFolder', () => {
  const make = (name: string): Promise<void> => makeFolder(at(name), [at('logs'), at('none')]);

  it('makes folders below those of the setting alone', async () => {
    await make('logs/a/b');
    await make('logs/a/b');
    await make('other');
    for (const name of ['other/a', 'none', 'none/a']) await expect(make(name)).rejects.toThrow('audit_log_folders');
    expect([await readdir(folder), await readdir(at('other')), await readdir(at('logs/a'))]).toEqual([
      ['logs', 'other'],
      [],
      ['b'],
    ]);
  });

  it('follows no link, not even to what is missing, and takes plain names alone', async () => {
    await symlink(at('other/new'), at('logs/out'));
    await expect(make('logs/out/a')).rejects.toThrow('is a symbolic link');
    for (const name of ['logs/a b', 'logs/a\n', "logs/a'", 'logs/$(id)'])
      await expect(make(name)).rejects.toThrow('name');
    expect([await readdir(at('other')), await readdir(at('logs'))]).toEqual([[], ['.ssh', 'app', 'out', 'profile.d']]);
  });
});

describe('a device that was enabled', () => {
  it('follows no link that is planted later, in the place of its file or of a folder', async () => {
    const device = await FileDevice.open({ path: at('logs/app/a.log'), mode: 0o600 }, context('new'));
    await device.write('one');
    await rm(at('logs/app/a.log'));
    await writeFile(at('other/target.log'), '');
    await symlink(at('other/target.log'), at('logs/app/a.log'));
    await expect(device.reopen()).rejects.toThrow('is a symbolic link');
    await expect(device.write('two')).rejects.toThrow('is a symbolic link');
    await rename(at('logs/app'), at('logs/away'));
    await symlink(at('other'), at('logs/app'));
    await expect(device.write('three')).rejects.toThrow('audit_log_folders');
    const restarted = FileDevice.open({ path: at('logs/app/a.log'), mode: 0o600 }, context('kept'));
    await expect(restarted).rejects.toThrow('audit_log_folders');
    expect(await readFile(at('other/target.log'), 'utf8')).toBe('');
    await device.close();
  });
});
