/* Most batch tokens have no record, so only settings and revocations can prove that none is valid. */
import { mountRecordKey, storagePrefixOf } from '@coffer/core-mounts';
import { entitiesByAlias } from '@coffer/core-parts';
import type { PresentState } from '../comparison/present-state.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { TOKEN_MOUNT } from './attribution.ts';
import type { Withdrawal } from './attribution.ts';
import { post } from './finding.ts';
import type { Finding } from './finding.ts';
import { userDeletion } from './user-deletion.ts';

const ANY_BATCH_TOKEN: Finding = {
  text: 'batch tokens, which have no record. Retiring their key revokes those of all clients',
  requests: [post('sys/rotate/batch-token-key'), post('sys/rotate/batch-token-key/retire')],
};

type Login = Pick<Withdrawal, 'object' | 'mount'>;

/** The entity of a login. Undefined unless it is the only one that a token can name. */
async function entityIdOf({ barrier }: RollbackDeps, { object: { login }, mount }: Login): Promise<string | undefined> {
  if (!login || !mount) return undefined;
  const [entity, ...others] = await entitiesByAlias(barrier, mount.namespace.id, mount.accessor, login.alias);
  return others.length > 0 || entity?.mergedIds?.length ? undefined : entity?.id;
}

/** A time after that of each key and revocation that `batchFindings` would compare with a withdrawal. */
export async function afterBatchRecordsMs(deps: RollbackDeps, state: PresentState, login: Login): Promise<number> {
  const { batchKeys, batchRevocations } = state.services.tokens;
  const [keys, entityId] = [await batchKeys.read(deps.barrier), await entityIdOf(deps, login)];
  const ranges = entityId === undefined ? [] : await batchRevocations.rangesOf(deps.barrier, entityId);
  return Math.max(...keys.map(({ createdMs = 0 }) => createdMs), ...ranges.map(({ toMs }) => toMs)) + 1;
}

async function issuedOnlyServiceTokens({ raft }: RollbackDeps, { object, mount }: Withdrawal): Promise<boolean> {
  const isUnchanged = async (key: string): Promise<boolean> =>
    ((await storedTerm(raft, key)) ?? Infinity) <= object.sharedTerm;
  if (!mount || mount.type.endsWith('token') || !(await isUnchanged(mountRecordKey(mount)))) return false;
  const [{ tokenType = 'default-service' }, role] = [mount.tuning, object.login?.serviceRoleKey];
  if (tokenType !== 'default-service') return tokenType === 'service';
  return role !== undefined && isUnchanged(storagePrefixOf(mount) + role);
}

async function loginFindings(
  deps: RollbackDeps,
  state: PresentState,
  withdrawal: Withdrawal,
): Promise<readonly Finding[]> {
  if (await issuedOnlyServiceTokens(deps, withdrawal)) return [];
  const deletion = await userDeletion(deps, state, withdrawal.object);
  if (withdrawal.object.change === 'deleted' && deletion?.endsAllTokens) return [];
  const {
    object: { login },
    mount,
    untilMs,
  } = withdrawal;
  const entityId = await entityIdOf(deps, withdrawal);
  if (!login || !mount || entityId === undefined) return [ANY_BATCH_TOKEN];
  // The clock may have been behind or ahead: only a period without a start, and with a generation, includes all.
  const isRevoked = (await state.services.tokens.batchRevocations.rangesOf(deps.barrier, entityId)).some(
    ({ fromMs, toMs, ttlSeconds, generation }) =>
      fromMs === 0 && toMs >= untilMs && !ttlSeconds && generation !== undefined,
  );
  if (isRevoked) return [];
  return [
    {
      text: `batch tokens of the entity ${entityId}${login.isShared ? ', which other clients of the role share' : ''}`,
      requests: [post(`${mount.namespace.path}${TOKEN_MOUNT}revoke-batch`, { entity_id: entityId })],
      isAttributed: !login.isShared,
    },
  ];
}

/** The batch tokens without a record that may come from withdrawn access. */
export async function batchFindings(
  deps: RollbackDeps,
  state: PresentState,
  withdrawal: Withdrawal,
): Promise<readonly Finding[]> {
  const { object, kind, untilMs, isEscalated, reaches } = withdrawal;
  if (kind === 'issuing' || !state.namespaces.some(({ path }) => reaches(path + TOKEN_MOUNT))) return [];
  const keys = await state.services.tokens.batchKeys.read(deps.barrier);
  if (keys.every(({ createdMs = 0 }) => createdMs >= untilMs)) return [];
  if (isEscalated) return [ANY_BATCH_TOKEN];
  if (kind === 'login') return loginFindings(deps, state, withdrawal);
  // A child ends with its parent, and is rejected with its entity. It keeps policies that its parent has lost.
  return kind === 'token' || object.type === 'entity' ? [] : [ANY_BATCH_TOKEN];
}
