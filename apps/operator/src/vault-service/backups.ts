import { createHash } from 'node:crypto';
import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { V1Secret } from '@kubernetes/client-node';
import type { Cluster } from '../cluster/cluster.ts';
import type { Finding } from '../cluster/conditions.ts';
import { PlanError } from './plan.ts';
import type { Plan } from './plan.ts';
import { SECRET, textOf } from './tls.ts';

const CONFIG = 'sys/storage/raft/snapshot-auto/config/operator';
const STATUS = 'sys/storage/raft/snapshot-auto/status/operator';
const type = 'BackedUp';

/** Members that a request leaves out would stay as they were. */
const UNSET = {
  retain: 1,
  file_prefix: 'vault-snapshot',
  local_max_space: 0,
  aws_s3_bucket: '',
  aws_s3_region: '',
  aws_s3_endpoint: '',
  aws_s3_disable_tls: false,
  aws_s3_force_path_style: false,
  aws_s3_server_side_encryption: false,
  aws_s3_kms_key: '',
  aws_access_key_id: '',
  aws_secret_access_key: '',
} as const;

export interface Schedule {
  /** Tells it from others. */
  readonly mark: string;
  /** As the cluster takes it. Secret. */
  readonly body: object;
}

/** @returns undefined where none is wanted @throws PlanError, ClusterFailure */
export async function readSchedule(
  cluster: Cluster,
  namespace: string,
  backup: Plan['backup'],
): Promise<Schedule | undefined> {
  if (!backup) return undefined;
  const { credentialsSecret: name, ...members } = backup;
  const secret = name ? await cluster.read<V1Secret>(SECRET, { namespace, name }) : undefined;
  const key = secret && {
    aws_access_key_id: textOf(secret, 'AWS_ACCESS_KEY_ID'),
    aws_secret_access_key: textOf(secret, 'AWS_SECRET_ACCESS_KEY'),
  };
  if (name && !(key?.aws_access_key_id && key.aws_secret_access_key))
    throw new PlanError(
      'SecretMissing',
      `spec.backup.credentialsSecret: expected a Secret ${name} with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
    );
  // The status shows the mark: nothing of the key goes into it.
  const hash = createHash('sha256').update(JSON.stringify(backup) + (secret?.metadata.resourceVersion ?? ''));
  return { mark: hash.digest('hex').slice(0, 16), body: { ...UNSET, ...members, ...key } };
}

/**
 * Gives the cluster its schedule, which it follows by itself. Only where it changed: a new one takes a snapshot at
 * once. One that is refused leaves the one before in place.
 *
 * @param before mark of the schedule that it has; '' for none
 * @returns the mark of the one that it has now, and how backups go
 * @throws ApiError, ConnectionError
 */
export async function scheduleBackups(
  schedule: Schedule | undefined,
  before: string,
  active: ApiClient,
  token: string,
): Promise<{ readonly mark: string; readonly finding?: Finding }> {
  if (!schedule) {
    if (before !== '') await active.send({ method: 'DELETE', path: CONFIG, token });
    return { mark: '' };
  }
  const { mark, body } = schedule;
  const finding = mark === before ? await lastBackup(active, token) : undefined;
  if (finding) return { mark, finding };
  try {
    await active.send({ method: 'POST', path: CONFIG, body, token });
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 400) throw error;
    const message = `spec.backup: ${error.errors.join('; ')}`;
    return { mark: before, finding: { type, status: 'False', reason: 'ScheduleRefused', message } };
  }
  return { mark, finding: WAITING };
}

const WAITING: Finding = { type, status: 'Unknown', reason: 'Waiting', message: 'no backup has completed yet' };

/** @returns undefined where the cluster has no schedule: a restore, or somebody, has taken it away */
async function lastBackup(active: ApiClient, token: string): Promise<Finding | undefined> {
  try {
    const answer = await active.send({ method: 'GET', path: STATUS, token });
    const { consecutive_errors: errors, last_snapshot_error: error, last_snapshot_url: url } = answer?.data ?? {};
    if (Number(errors ?? 0) > 0) return { type, status: 'False', reason: 'BackupFailed', message: String(error) };
    return url ? { type, status: 'True', reason: 'OnSchedule', message: 'the last backup was verified' } : WAITING;
  } catch (error) {
    if (error instanceof ApiError && error.isMissing) return undefined;
    throw error;
  }
}
