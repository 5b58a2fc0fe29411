import { accessSync, constants, existsSync, lstatSync, readdirSync, statSync, statfsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isFsGroupVolume, sameOrigin } from '@coffer/kernel';
import type { RetryJoinConfig, StorageConfig } from '../server-config/server-config.ts';
import { checkCa, checkPair } from './check-certificates.ts';
import { codeOf } from '../error-code.ts';
import { fail, ok, warn } from './finding.ts';
import type { Finding } from './finding.ts';

const NAME = 'Check Storage';
const JOIN = 'Check Raft Joining';
const FREE_BYTES_MIN = 1024 ** 3;
const FREE_SHARE_MIN = 0.05;

/** The data's folder, and the nodes to join. */
export function checkStorage(
  storage: StorageConfig,
  ownApiAddr: string | undefined,
  nowMs: number,
): readonly Finding[] {
  if (storage.kind === 'inmem')
    return [
      warn(
        NAME,
        'all data is kept in memory, and is lost when the server stops',
        'Use storage "raft" to persist data.',
      ),
    ];
  // The database is the server's to ask: a check here would need its client and its secrets.
  if (storage.kind !== 'raft')
    return [
      ok(
        NAME,
        `the settings of storage "${storage.kind}" are valid; the connection is not tested until the server starts`,
      ),
    ];
  const joins = storage.retryJoin.flatMap((target) => checkTarget(target, ownApiAddr, nowMs));
  return [...checkFolder(storage.path), ...joins];
}

function checkFolder(path: string): readonly Finding[] {
  // The server makes folders that are missing: then the one above must let it.
  let folder = resolve(path);
  while (!existsSync(folder) && dirname(folder) !== folder) folder = dirname(folder);
  try {
    if (!statSync(folder).isDirectory())
      return [fail(NAME, `${folder} is not a directory`, 'Set path to a directory.')];
    accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
    return [
      ok(NAME, `${path} is writable${byWhom(folder)}`),
      ...checkOwners(path),
      ...checkOpenness(path),
      ...checkSpace(folder),
    ];
  } catch (error) {
    return [fail(NAME, `${folder} cannot be written: ${codeOf(error)}`, 'Make the server’s user its owner.')];
  }
}

/** Root can write everywhere, which says nothing of the server. */
function byWhom(folder: string): string {
  const { uid } = statSync(folder);
  return process.geteuid?.() === 0 && uid !== 0 ? ` by user ${String(uid)}, which the server must run as` : '';
}

/** What root left there, by a command or by hand, keeps the server's user from starting. */
function checkOwners(path: string): readonly Finding[] {
  if (!existsSync(path)) return [];
  const { uid } = statSync(path);
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
  const strange = names.filter((name) => lstatSync(join(path, name), { throwIfNoEntry: false })?.uid !== uid);
  const [first] = strange;
  if (first === undefined) return [];
  const message = `${join(path, first)} has a different owner than ${path}`;
  return [fail(NAME, message, `Run chown -R --reference=${path} ${path}, as root.`)];
}

function checkOpenness(path: string): readonly Finding[] {
  if (process.platform === 'win32' || !existsSync(path) || (statSync(path).mode & 0o007) === 0) return [];
  if (isFsGroupVolume(statSync(path))) return [];
  return [warn(NAME, `${path} is accessible to all users of this machine`, 'Run chmod 700 on it.')];
}

function checkSpace(folder: string): readonly Finding[] {
  const { bavail, blocks, bsize } = statfsSync(folder);
  const freeBytes = bavail * bsize;
  const freeShare = blocks > 0 ? bavail / blocks : 1;
  const message = `${String(Math.floor(freeBytes / 1024 ** 2))} MiB (${(freeShare * 100).toFixed(1)} %) are free`;
  if (freeBytes >= FREE_BYTES_MIN && freeShare >= FREE_SHARE_MIN) return [ok('Check Disk Usage', message)];
  return [
    warn(
      'Check Disk Usage',
      `${message} on the storage volume`,
      'Free disk space: a node that cannot write stops serving.',
    ),
  ];
}

function checkTarget(target: RetryJoinConfig, ownApiAddr: string | undefined, nowMs: number): readonly Finding[] {
  const { leaderApiAddr, autoJoin, caCertFile, clientCertFile, clientKeyFile } = target;
  // What else stands there may be secret.
  const provider = /\bprovider=([a-z0-9]+)/.exec(autoJoin?.text ?? '')?.[1] ?? '…';
  const address = leaderApiAddr ?? `auto_join "provider=${provider} …"`;
  const findings: Finding[] = [];
  if (leaderApiAddr === undefined) findings.push(ok(JOIN, `${address} is queried at startup`));
  else if (!URL.canParse(address))
    findings.push(fail(JOIN, `${address} is not a valid address`, 'Use the form "https://10.0.0.1:8200".'));
  else if (ownApiAddr !== undefined && sameOrigin(address, ownApiAddr))
    findings.push(ok(JOIN, `${address} is this node itself, and is skipped`));
  else if (address.startsWith('http:'))
    findings.push(
      warn(JOIN, `${address} is contacted without TLS`, 'Enable TLS on that listener, and use https:// here.'),
    );
  else findings.push(ok(JOIN, `${address} is a valid address`));
  if (caCertFile !== undefined) findings.push(...checkCa(JOIN, caCertFile, nowMs));
  if (clientCertFile !== undefined && clientKeyFile !== undefined)
    findings.push(...checkPair(JOIN, clientCertFile, clientKeyFile, nowMs));
  const hasCert = clientCertFile !== undefined || target.clientCert !== undefined;
  const hasKey = clientKeyFile !== undefined || target.clientKey !== undefined;
  if (hasCert !== hasKey)
    findings.push(
      fail(JOIN, `${address}: only one of leader_client_cert and leader_client_key is set`, 'Set both, or neither.'),
    );
  return findings;
}
