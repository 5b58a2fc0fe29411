import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspectFolder } from './inspect-folder.ts';
import { put, TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;
let path: string;

beforeEach(async () => {
  cluster = await TestCluster.create();
  path = cluster.path('a');
});

afterEach(async () => {
  await cluster.destroy();
});

const inspect = (nodeId = 'a'): Promise<void> => inspectFolder({ path, nodeId });

/** Names, times and contents of all files. */
async function picture(): Promise<readonly string[]> {
  const names = await readdir(path, { recursive: true });
  const files = await Promise.all(
    names.sort().map(async (name) => {
      const found = await stat(join(path, name));
      const hash = found.isFile() ? createHash('sha256').update(await readFile(join(path, name))) : undefined;
      return `${name} ${found.mtimeMs} ${hash?.digest('hex') ?? ''}`;
    }),
  );
  return files;
}

async function place(...ids: readonly string[]): Promise<void> {
  await mkdir(join(path, 'raft'), { recursive: true });
  const peers = ids.map((id) => ({ id, address: `${id}:8201` }));
  await writeFile(join(path, 'raft', 'peers.json'), JSON.stringify(peers));
}

it('is content with a folder that is missing or empty', async () => {
  await inspect();
  await mkdir(path);
  await inspect();
});

describe.each([
  ['in the write-ahead log', 1],
  ['in tables', 3],
])('a folder with its records %s', (_where, starts) => {
  beforeEach(async () => {
    await cluster.of('a', 'b');
    await put(cluster.leader(), 'k', 'v');
    // Each start writes the log of the last one into tables.
    for (let start = 0; start < starts; start++) {
      await cluster.close('a');
      if (start + 1 < starts) await cluster.open('a');
    }
  });

  it('is that of its node, and is left as it is', async () => {
    const before = await picture();
    await inspect();
    await expect(inspect('z')).rejects.toThrow('the storage directory belongs to node a, but this node is z');
    expect(await picture()).toEqual(before);
  });

  it('has to fit raft/peers.json', async () => {
    await place('a', 'b');
    await inspect();
    await place('a', 'z');
    await expect(inspect()).rejects.toThrow('"z" is not a cluster member (members: a, b)');
    await place('b');
    await expect(inspect()).rejects.toThrow('the id of this node, "a"');
  });

  it.each([
    ['CURRENT', 'the file CURRENT is missing'],
    ['MANIFEST', /the file MANIFEST-\d+ is missing/],
  ])('has to have its %s', async (prefix, complaint) => {
    const [name] = (await readdir(path)).filter((each) => each.startsWith(prefix));
    await rm(join(path, name as string));
    await expect(inspect()).rejects.toThrow(complaint);
  });
});

it('reads a folder that a node writes to, and does not disturb it', async () => {
  const node = await cluster.bootstrap('a');
  const value = 'x'.repeat(500_000);
  let busy = true;
  const writing = (async () => {
    // Beyond what LevelDB keeps in one write-ahead log.
    for (let count = 0; count < 80; count++) await put(node, `k${count % 7}`, value);
    busy = false;
  })();
  while (busy) {
    await inspect();
    await expect(inspect('z')).rejects.toThrow('belongs to node a');
  }
  await writing;
  await cluster.close('a');
  await cluster.restart('a');
});
