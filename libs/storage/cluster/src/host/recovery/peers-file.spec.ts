import { execFile } from 'node:child_process';
import { access, chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { MEMBERS_KEY } from '../../disk/disk-keys.ts';
import { peek } from '../../disk/peek.ts';
import { openDoomedNode } from '../doomed-node.fixture.ts';

let path: string;
beforeEach(async () => {
  path = await mkdtemp(join(tmpdir(), 'coffer-peers-'));
});
afterEach(() => rm(path, { recursive: true, force: true }));

/** What the process of the fixture complains of. */
async function complaints(): Promise<readonly string[]> {
  const script = join(import.meta.dirname, 'recover-node.fixture.ts');
  const command = [process.execPath, '--conditions=@coffer/source', '--no-warnings', script, path];
  // Root may write everywhere, unless it has no capabilities.
  const limits = process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-all', '--inh-caps=-all'] : [];
  const [program = '', ...args] = [...limits, ...command];
  const { stdout } = await promisify(execFile)(program, args);
  return JSON.parse(stdout) as readonly string[];
}

it('changes no members while the server could not remove the file, and the test of the folder says so (needs Linux: setpriv)', async () => {
  const node = await openDoomedNode(path);
  await node.close();
  const members = await peek(path, MEMBERS_KEY);
  const folder = join(path, 'raft');
  await mkdir(folder);
  await writeFile(join(folder, 'peers.json'), JSON.stringify([{ id: 'killed', address: 'elsewhere:1' }]));
  await chmod(folder, 0o555);
  const complaint = expect.stringContaining(`chown ${String(process.getuid?.())} ${folder}`);
  expect(await complaints()).toEqual([complaint, complaint]);
  expect(await peek(path, MEMBERS_KEY)).toEqual(members);
  await chmod(folder, 0o755);
  expect(await complaints()).toEqual(['', '']);
  expect(await peek(path, MEMBERS_KEY)).not.toEqual(members);
  await expect(access(join(folder, 'peers.json'))).rejects.toThrow('ENOENT');
});
