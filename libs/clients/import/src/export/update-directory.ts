import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { Unread } from './export-reader.ts';
import type { ExportFile, FileFormat } from './file-format.ts';

export interface DirectoryChanges {
  readonly added: number;
  readonly changed: number;
  readonly deleted: number;
  /** Objects whose place is taken by something that no export wrote. */
  readonly blocked: readonly Unread[];
}

const TEMPORARY_FILE = /^\.coffer-export-\d+\.tmp$/;

/** What a directory has, by relative name. Links are not followed, and `.git` and the like are not entered. */
function entriesOf(directory: string): Map<string, fs.Dirent> {
  const entries = new Map<string, fs.Dirent>();
  const folders = [''];
  for (const folder of folders)
    for (const entry of fs.readdirSync(join(directory, folder), { withFileTypes: true })) {
      entries.set(folder + entry.name, entry);
      if (entry.isDirectory() && !entry.name.startsWith('.')) folders.push(`${folder}${entry.name}/`);
    }
  return entries;
}

/** `a/b` and `a` for `a/b/c.json`. */
function foldersAbove(name: string): readonly string[] {
  const folder = dirname(name);
  return folder === '.' ? [] : [folder, ...foldersAbove(folder)];
}

/** The files that an export wrote, by relative name. */
function ownFiles(directory: string, entries: Map<string, fs.Dirent>, format: FileFormat): Map<string, ExportFile> {
  const files = new Map<string, ExportFile>();
  for (const [name, entry] of entries) {
    if (!entry.isFile() || !name.endsWith(format.extension)) continue;
    const text = fs.readFileSync(join(directory, name), 'utf8');
    const path = format.pathIn(text);
    if (path !== undefined && format.fileNameOf(path) === name) files.set(name, { path, text });
  }
  return files;
}

/** Returns the first name on the way to a new file that is taken. The file system decides whether case counts. */
function obstacleTo(directory: string, name: string): string | undefined {
  const statOf = (each: string): fs.Stats | undefined => fs.lstatSync(join(directory, each), { throwIfNoEntry: false });
  const folder = foldersAbove(name).findLast((each) => statOf(each)?.isDirectory() === false);
  return folder ?? (statOf(name) && name);
}

/** A reader sees the old text or the new one, also after an interruption. */
function replaceFile(directory: string, name: string, text: string): void {
  const temporary = join(directory, `.coffer-export-${String(process.pid)}.tmp`);
  fs.mkdirSync(join(directory, dirname(name)), { recursive: true });
  fs.writeFileSync(temporary, text, { flag: 'wx' });
  fs.renameSync(temporary, join(directory, name));
}

function deleteFile(directory: string, name: string): void {
  fs.rmSync(join(directory, name));
  for (const folder of foldersAbove(name).map((each) => join(directory, each))) {
    if (fs.readdirSync(folder).length > 0) return;
    fs.rmdirSync(folder);
  }
}

/**
 * Writes the files, and then deletes those of objects that are gone. It changes no file that an export did not write.
 *
 * @param covers whether an object that has no file among `files` is known to be gone
 * @throws the errors of the file system
 */
export function updateDirectory(
  directory: string,
  format: FileFormat,
  files: readonly ExportFile[],
  covers: (path: string) => boolean,
): DirectoryChanges {
  fs.mkdirSync(directory, { recursive: true });
  const entries = entriesOf(directory);
  for (const name of entries.keys()) if (TEMPORARY_FILE.test(name)) fs.rmSync(join(directory, name));
  const former = ownFiles(directory, entries, format);
  const changes = { added: 0, changed: 0, deleted: 0, blocked: [] as Unread[] };
  for (const { path, text } of files) {
    const name = format.fileNameOf(path);
    const before = former.get(name);
    former.delete(name);
    const obstacle = before ? undefined : obstacleTo(directory, name);
    if (obstacle !== undefined)
      changes.blocked.push({ path, reason: `no export wrote ${obstacle}: move it or delete it` });
    else if (before?.text !== text) {
      replaceFile(directory, name, text);
      changes[before ? 'changed' : 'added']++;
    }
  }
  for (const [name, { path }] of former) {
    if (!covers(path)) continue;
    deleteFile(directory, name);
    changes.deleted++;
  }
  return changes;
}
