/* Most batch tokens have no record, so only settings and revocations can prove that none is valid. */
import { termOf } from '@coffer/barrier';
import { mountRecordKey, storagePrefixOf } from '@coffer/core-mounts';
import { entitiesByAlias } from '@coffer/core-parts';
import { FEATURE_FORMATS, parseFrozen, placeOfId } from '@coffer/core-records';
import { isoTime } from '@coffer/kernel';
import type { ReplicationDeps } from '../replication-deps.ts';
import { TOKEN_MOUNT } from './attribution.ts';
import type { Withdrawal } from './attribution.ts';
import { post } from './finding.ts';
import type { Finding } from './finding.ts';
import type { PresentState } from './present-state.ts';

const ANY_BATCH_TOKEN: Finding = {
  text: 'batch tokens, which have no record. Retiring their key revokes those of all clients',
  requests: [post('sys/rotate/batch-token-key'), post('sys/rotate/batch-token-key/retire')],
};

interface Range {
  readonly fromMs: number;
  readonly toMs: number;
  readonly ttlSeconds?: number;
  readonly generation?: number;
}

type Login = Pick<Withdrawal, 'object' | 'mount'>;

/** The entity of a login, with its revoked periods. Undefined unless it is the only one that a token can name. */
async function entityOf(
  { barrier }: ReplicationDeps,
  { object: { login }, mount }: Login,
): Promise<{ readonly id: string; readonly ranges: readonly Range[] } | undefined> {
  if (!login || !mount) return undefined;
  const [entity, ...others] = await entitiesByAlias(barrier, mount.namespace.id, mount.accessor, login.alias);
  if (!entity || others.length > 0 || entity.mergedIds?.length) return undefined;
  const key = `${placeOfId(entity.id)}sys/token/batch-revoked/entity/${entity.id}`;
  const revoked = (await barrier.getParsed(key, parseFrozen)) as { readonly ranges: readonly Range[] } | undefined;
  return { id: entity.id, ranges: revoked?.ranges ?? [] };
}

/** A time after that of each key and revocation that `batchFindings` would compare with a withdrawal. */
export async function afterBatchRecordsMs(deps: ReplicationDeps, state: PresentState, login: Login): Promise<number> {
  const keys = await state.services.tokens.batchKeys.read(deps.barrier);
  const ranges = (await entityOf(deps, login))?.ranges ?? [];
  return Math.max(...keys.map(({ createdMs = 0 }) => createdMs), ...ranges.map(({ toMs }) => toMs)) + 1;
}

async function issuedOnlyServiceTokens({ raft }: ReplicationDeps, { object, mount }: Withdrawal): Promise<boolean> {
  const isUnchanged = async (key: string): Promise<boolean> => {
    const ciphertext = await raft.get(key);
    return ciphertext !== undefined && termOf(ciphertext) <= object.sharedTerm;
  };
  if (!mount || mount.type.endsWith('token') || !(await isUnchanged(mountRecordKey(mount)))) return false;
  const [{ tokenType = 'default-service' }, role] = [mount.tuning, object.login?.serviceRoleKey];
  if (tokenType !== 'default-service') return tokenType === 'service';
  return role !== undefined && isUnchanged(storagePrefixOf(mount) + role);
}

async function loginFindings(deps: ReplicationDeps, withdrawal: Withdrawal): Promise<readonly Finding[]> {
  if (await issuedOnlyServiceTokens(deps, withdrawal)) return [];
  const {
    object: { login, promotedMs },
    mount,
    untilMs,
  } = withdrawal;
  const entity = await entityOf(deps, withdrawal);
  if (!login || !mount || !entity) return [ANY_BATCH_TOKEN];
  // Only a revocation with a generation includes the tokens of a leader whose clock was ahead.
  const hasGenerations = deps.formats().lastRead >= FEATURE_FORMATS.expiryWatermarks;
  const isWhole = ({ fromMs, toMs, ttlSeconds, generation }: Range): boolean =>
    fromMs <= promotedMs && toMs >= untilMs && !ttlSeconds && (generation !== undefined || !hasGenerations);
  if (entity.ranges.some(isWhole)) return [];
  const body = { entity_id: entity.id, issued_after: isoTime(promotedMs) };
  return [
    {
      text: `batch tokens of the entity ${entity.id}${login.isShared ? ', which other clients of the role share' : ''}`,
      requests: [post(`${mount.namespace.path}${TOKEN_MOUNT}revoke-batch`, body)],
      isAttributed: !login.isShared,
    },
  ];
}

/** The batch tokens without a record that may come from withdrawn access. */
export async function batchFindings(
  deps: ReplicationDeps,
  state: PresentState,
  withdrawal: Withdrawal,
): Promise<readonly Finding[]> {
  const { object, kind, untilMs, isEscalated, reaches } = withdrawal;
  if (kind === 'issuing' || !state.namespaces.some(({ path }) => reaches(path + TOKEN_MOUNT))) return [];
  const keys = await state.services.tokens.batchKeys.read(deps.barrier);
  if (keys.every(({ createdMs = 0 }) => createdMs >= untilMs)) return [];
  if (isEscalated || deps.formats().lastRead < FEATURE_FORMATS.tokenLineage) return [ANY_BATCH_TOKEN];
  if (kind === 'login') return loginFindings(deps, withdrawal);
  // A child ends with its parent, and is rejected with its entity. It keeps policies that its parent has lost.
  return kind === 'token' || object.type === 'entity' ? [] : [ANY_BATCH_TOKEN];
}
