/** Faults of what a node finds on its disk: an older state, half a record, nothing, or an operator's mistake. */
import { appendFileSync, cpSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../harness/program.mjs';

/** LevelDB's log: blocks, in which each record has a head of checksum, length and kind (doc/log_format.md there). */
const BLOCK_BYTES = 32_768;
const HEAD_BYTES = 7;
const WHOLE_RECORD = 1;

/** Clients write for so long on what will be forgotten, in milliseconds. */
const FORGOTTEN_MS = 800;

/** As after restoring a snapshot of the machine: the node had acknowledged more than it has. */
export async function olderDisk({ cluster, target, note, hold }) {
  const copy = `${target.folder}-old`;
  await cluster.kill(target);
  cpSync(target.folder, copy, { recursive: true });
  cluster.revive(target);
  await cluster.ready();
  await pause(FORGOTTEN_MS);
  note(`put an older disk under ${target.id}`);
  await cluster.kill(target);
  cluster.wipe(target);
  cpSync(copy, target.folder, { recursive: true });
  rmSync(copy, { recursive: true });
  await hold();
  cluster.revive(target);
}

/** As after a loss of power in the middle of a write: the last record is not all there. */
export async function tornLog({ cluster, target, note, hold }) {
  await cluster.kill(target);
  const logs = readdirSync(target.folder).filter((name) => /^\d+\.log$/.test(name));
  const log = logs.sort().at(-1);
  note(`leave half a record in ${target.id}/${log ?? '(no log)'}`);
  if (log) appendFileSync(join(target.folder, log), halfRecord(statSync(join(target.folder, log)).size));
  await hold();
  cluster.revive(target);
}

function halfRecord(at) {
  const left = BLOCK_BYTES - (at % BLOCK_BYTES);
  const filling = left < HEAD_BYTES ? left : 0;
  const room = (filling > 0 ? BLOCK_BYTES : left) - HEAD_BYTES;
  const head = Buffer.alloc(HEAD_BYTES, 0xa5);
  head.writeUInt16LE(room, 4);
  head[6] = WHOLE_RECORD;
  return Buffer.concat([Buffer.alloc(filling), head, Buffer.alloc(Math.floor(room / 2), 0x5a)]);
}

/** Somebody deletes the files of a node that runs. It comes back with nothing. */
export async function removedFiles({ cluster, target, note, hold }) {
  note(`delete the files of ${target.id} while it runs`);
  target.mayEnd++;
  cluster.wipe(target);
  await hold();
  await cluster.kill(target);
  cluster.wipe(target);
  target.mayEnd--;
  cluster.revive(target);
}

/** Somebody who sees one node only recovers it as if it were the last one, while the others live; then he sees his mistake. */
export async function strayRecovery({ cluster, target, note, hold }) {
  note(`recover ${target.id} alone, by raft/peers.json`);
  target.astray = true;
  await cluster.kill(target, 'SIGTERM');
  mkdirSync(join(target.folder, 'raft'), { recursive: true });
  const peers = [{ id: target.id, address: `127.0.0.1:${target.advertisedPort}`, force: true }];
  writeFileSync(join(target.folder, 'raft', 'peers.json'), JSON.stringify(peers));
  cluster.revive(target);
  await hold();
  await cluster.kill(target);
  cluster.wipe(target);
  target.astray = false;
  cluster.revive(target);
}
