/** A git repository in a temporary directory, for tests of the tools. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { git } from '../../tools/git.mjs';
import { root } from '../harness/program.mjs';

export class ScratchRepository {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'coffer-repository-')));

  /** @param copied paths to copy from this checkout */
  constructor(copied) {
    git(this.root, 'init');
    const settings = { 'user.name': 'Test', 'user.email': 'test@example.com', 'commit.gpgsign': 'false' };
    for (const setting of Object.entries(settings)) git(this.root, 'config', ...setting);
    for (const path of copied) cpSync(join(root, path), join(this.root, path), { recursive: true });
  }

  read(path) {
    return readFileSync(join(this.root, path), 'utf8');
  }

  write(path, text) {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), text);
  }

  commit() {
    git(this.root, 'add', '--all');
    git(this.root, 'commit', '--message=Change');
    return git(this.root, 'rev-parse', 'HEAD');
  }

  remove() {
    rmSync(this.root, { recursive: true, force: true });
  }
}
