import { access, constants, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Log } from '@coffer/kernel';
import { NotTextError, decodeText, describeInvalidJson } from '@coffer/kernel';
import { StorageError, type NodeAddress } from '@coffer/storage';
import type { ClusterConfig } from '../../cluster.ts';
import type { DiskIdentity } from '../../disk/identity.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import type { Member, Members } from '../../disk/members.ts';
import { endpointOf } from '../../transport/endpoint.ts';
import { beforeRecovery, lineageAfter } from './lineage.ts';
import { objectionsTo, type AskMembers, type LogEnd } from './member-survey.ts';

/** Below the storage folder, where Vault has it. */
const PEERS_FILE = 'raft/peers.json';
const FILE_BYTES_MAX = 1 << 20;
/**
 * The survivors may have heard of different numbers of nodes that joined last; the numbers to come begin beyond what
 * any of them can have heard of (there is one change of members at a time).
 */
const NUMBERS_SKIPPED = 16;

interface ListedPeer {
  readonly id: string;
  readonly address: string;
  readonly nonVoter: boolean;
  /** The file is to be followed whatever other nodes say. */
  readonly force: boolean;
}

/** What following the file needs of a node. */
export interface RecoveryParts {
  readonly config: ClusterConfig;
  readonly log: Log;
  readonly askMembers?: AskMembers;
}

/**
 * After the loss of most voters people say who is left: `raft/peers.json` in the storage folder of each survivor, in
 * Vault's form: `[{"id": "node-1", "address": "10.0.0.1:8201", "non_voter": false}, …]`. Makes these the members,
 * before the node takes part in anything, and removes the file. The log is left as it is: what most of the new members
 * have of it becomes committed by an election among them, as ever. They begin a lineage of their own (`lineage.ts`):
 * members that the file does not name are strangers from then on, and go on by themselves if they are a majority that
 * lives.
 *
 * @throws StorageError `disk` where the file is wrong, does not fit this disk or cannot be removed, or where a node
 * that it leaves out leads or has more of the log; then nothing is changed
 */
export async function recoverFromPeersFile(disk: LevelDisk, parts: RecoveryParts): Promise<void> {
  const { config, log } = parts;
  const path = join(config.path, PEERS_FILE);
  const text = await readIfThere(path);
  if (text === undefined) return;
  const recovery = beforeRecovery(disk);
  const peers = readPeers(text);
  const members = membersAfter(recovery.former, disk, peers, config);
  await checkRemovable(path);
  const logEnd = { term: recovery.lastTerm, index: recovery.lastIndex };
  await hearOthers({ former: recovery.former, clusterId: disk.identity?.clusterId ?? '', logEnd }, peers, parts);
  await disk.recover(members, recovery);
  await rm(path);
  log.warn(
    'recovered the cluster membership from raft/peers.json and deleted the file; the first election needs all voters',
    {
      members: members.list.map(({ nodeId, clusterAddress }) => `${nodeId} ${clusterAddress}`),
    },
  );
}

/** @throws StorageError `disk` where what other nodes say speaks against the file, and it does not insist */
async function hearOthers(
  { former, clusterId, logEnd }: { readonly former: Members; readonly clusterId: string; readonly logEnd: LogEnd },
  peers: readonly ListedPeer[],
  { config, log, askMembers }: RecoveryParts,
): Promise<void> {
  if (askMembers === undefined) return;
  const named = new Set(peers.map(({ id }) => id));
  const voters = new Set(peers.filter(({ nonVoter }) => !nonVoter).map(({ id }) => id));
  const others = former.list.filter(({ nodeId }) => nodeId !== config.nodeId);
  const survey = await askMembers(others);
  const objections = objectionsTo({ clusterId, logEnd, named, voters }, survey).join('; ');
  if (objections !== '' && !peers.some(({ force }) => force)) {
    throw wrong(
      `not applied, because acknowledged writes could be lost: ${objections}. Nothing was changed. Remove the file ` +
        'to stay in the cluster, or list those nodes in it as voters. To override, add "force": true to an entry ' +
        '(docs/operations/runbooks.md, "Lost quorum")',
    );
  }
  if (objections !== '') log.warn('applying raft/peers.json because "force" is set', { objections });
  const heard = new Set(survey.witnesses.map(({ nodeId }) => nodeId));
  const leftOut = others.map(({ nodeId }) => nodeId).filter((id) => !named.has(id));
  const silent = leftOut.filter((id) => !heard.has(id));
  if (silent.length === 0) return;
  log.warn('nodes omitted from raft/peers.json are unreachable: any writes that only they have are lost', {
    members: silent,
    ...logEnd,
  });
}

/**
 * Checks whether `raft/peers.json` fits the disk, if there is one; nothing is changed, and no other node is asked.
 *
 * @throws StorageError `disk` where it does not
 */
export async function checkPeersFile(
  disk: Pick<LevelDisk, 'identity' | 'blank' | 'members'>,
  { path, nodeId }: Pick<ClusterConfig, 'path' | 'nodeId'>,
): Promise<void> {
  const file = join(path, PEERS_FILE);
  const text = await readIfThere(file);
  if (text === undefined) return;
  await checkRemovable(file);
  const peers = readPeers(text);
  // Whether a file is followed does not depend on where this node lives.
  const config = { nodeId, apiAddress: '', clusterAddress: '' };
  const former = disk.identity?.recovery?.former;
  try {
    membersAfter(disk.members, disk, peers, config);
  } catch (error) {
    // The start begins with the former members if the last recovery came to nothing. Only the log tells.
    if (former === undefined) throw error;
    membersAfter(former, disk, peers, config);
  }
}

/** The node IDs in a storage folder's `raft/peers.json`, if it has one. @throws StorageError `disk` */
export async function listedPeers(folder: string): Promise<readonly string[] | undefined> {
  const text = await readIfThere(join(folder, PEERS_FILE));
  return text === undefined ? undefined : readPeers(text).map(({ id }) => id);
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    const bytes = await readFile(path);
    if (bytes.length > FILE_BYTES_MAX) throw wrong('the file is too large');
    return decodeText(bytes);
  } catch (error) {
    if (error instanceof StorageError) throw error;
    if (error instanceof NotTextError) throw wrong(error.message);
    const { code } = error as { code?: unknown };
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw new StorageError('disk', 'raft/peers.json cannot be read', { cause: error });
  }
}

/** A file that stays would replace the members again at the next start. */
async function checkRemovable(file: string): Promise<void> {
  const folder = dirname(file);
  try {
    await access(folder, constants.W_OK | constants.X_OK);
  } catch (cause) {
    const owner = String(process.getuid?.() ?? 'USER');
    const text = `the server must delete the file after use, but cannot write to its directory: chown ${owner} ${folder}`;
    throw new StorageError('disk', `raft/peers.json: ${text}`, { cause });
  }
}

function membersAfter(
  members: Members,
  { identity, blank }: Pick<LevelDisk, 'identity' | 'blank'>,
  peers: readonly ListedPeer[],
  config: NodeAddress,
): Members {
  const self = config.nodeId;
  if (identity === undefined || blank) throw wrong('this node does not belong to a cluster yet');
  if (!peers.some(({ id }) => id === self)) throw wrong(`expected an entry with the id of this node, "${self}"`);
  const list = peers.map(({ id, address }): Member => {
    const known =
      members.list.find((member) => member.nodeId === id) ?? (id === self ? removedSelf(identity, config) : undefined);
    if (known === undefined) {
      const names = members.list.map(({ nodeId }) => nodeId).join(', ');
      throw wrong(`"${id}" is not a cluster member (members: ${names}): join it after the recovery`);
    }
    return { ...known, clusterAddress: `https://${address.replace(/^[a-z]+:\/\//, '')}`, promote: false };
  });
  const numbersOf = (nonVoter: boolean): number[] =>
    list.filter((_, at) => peers[at]?.nonVoter === nonVoter).map(({ peer }) => peer);
  const voters = numbersOf(false).sort((left, right) => left - right);
  if (voters.length === 0) throw wrong('expected at least one voter');
  const learners = numbersOf(true).sort((left, right) => left - right);
  return {
    membership: { voters, votersOutgoing: [], learners, learnersNext: [] },
    list: list.sort((left, right) => left.peer - right.peer),
    nextPeer: members.nextPeer + NUMBERS_SKIPPED,
    lineage: lineageAfter(members.lineage, peers),
  };
}

/** This node, where its own list has lost it because it was removed. */
function removedSelf({ nodeId, peer }: DiskIdentity, { apiAddress, clusterAddress }: NodeAddress): Member {
  return { nodeId, peer, apiAddress, clusterAddress, promote: false };
}

function readPeers(text: string): readonly ListedPeer[] {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw wrong(describeInvalidJson(text));
  }
  if (!Array.isArray(parsed) || parsed.length === 0) throw wrong('expected a list of peers');
  const peers = parsed.map(readPeer);
  const ids = new Set(peers.map(({ id }) => id));
  if (ids.size < peers.length) throw wrong('duplicate id');
  return peers;
}

function readPeer(raw: unknown, at: number): ListedPeer {
  const fields = new Map(typeof raw === 'object' && raw !== null ? Object.entries(raw) : []);
  const id = fields.get('id');
  const address = fields.get('address');
  const nonVoter = fields.get('non_voter') ?? false;
  const force = fields.get('force') ?? false;
  const where = `entry ${at + 1}`;
  if (typeof id !== 'string' || id === '') throw wrong(`${where}: expected "id", a node ID`);
  if (typeof nonVoter !== 'boolean') throw wrong(`${where}: expected true or false as "non_voter"`);
  if (typeof force !== 'boolean') throw wrong(`${where}: expected true or false as "force"`);
  if (typeof address !== 'string' || !isAddress(address)) {
    throw wrong(`${where}: expected "address", a cluster address such as "10.0.0.1:8201"`);
  }
  return { id, address, nonVoter, force };
}

function isAddress(address: string): boolean {
  try {
    return endpointOf(address).host !== '' && /:\d+\/?$/.test(address);
  } catch {
    return false;
  }
}

function wrong(text: string): StorageError {
  return new StorageError('disk', `raft/peers.json: ${text}`);
}
