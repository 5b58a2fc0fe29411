import { coreContext, rationRevocation } from '@coffer/core-authorizer';
import type { BatchLeaseScope } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import { namespaceIdOf } from '@coffer/core-records';
import { RequestError, badRequest, field, invalidField, returns, wantsConfirmation } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext } from '@coffer/sdk';
import type { RunTask } from '../token-tasks.ts';
import type { TokenEngineDeps } from './deps.ts';

const fields = {
  id: field.string('Salted ID of one token, as incident and lost-writes reports give it.', { default: '' }),
  expire_time: field.time('With "id": when the token expires. Optional for an orphan that a token created.'),
  entity_id: field.string("Revoke this entity's tokens, also agents' JWTs. Default: tokens without an entity.", {
    default: '',
    protection: 'safety-option',
  }),
  issued_after: field.time('Only tokens issued at or after this time. Required without "id" and "entity_id".', {
    protection: 'safety-option',
  }),
  issued_before: field.time('Only tokens issued at or before this time. Default and maximum: now.', {
    protection: 'safety-option',
  }),
  creation_ttl: field.duration('Only tokens that were issued with this TTL.', {
    default: 0,
    protection: 'safety-option',
  }),
};
type Sent = FieldValues<typeof fields>;

const JWTS_BY_TTL = "creation_ttl: agents' JWTs for this entity were not revoked: omit it to include them";
const JWTS_LEFT =
  "agents' JWTs for this entity stay valid if their iat claim is missing or later. " +
  'Their issuer can also issue new ones: disable the entity to reject them all';

/** If the client asks for it, the task also waits until the leases are revoked. */
function withLeases(
  deps: TokenEngineDeps,
  { request }: RequestContext,
  scopes: readonly BatchLeaseScope[],
  task: RunTask,
): RunTask {
  return () => deps.tokens().confirmBatchRevocation(request.namespace, scopes, task, wantsConfirmation(request));
}

async function revokeById(deps: TokenEngineDeps, sent: Sent, context: RequestContext): Promise<RunTask> {
  const tokens = deps.tokens();
  const { namespace } = context.request;
  if (!/^[0-9a-f]{64}$/.test(sent.id)) throw invalidField('id', 'expected 64 hexadecimal digits');
  for (const name of ['entity_id', 'issued_after', 'issued_before', 'creation_ttl'] as const)
    if (sent[name]) throw badRequest(`${name} cannot be combined with id`);
  const known = await tokens.lineage.summary(sent.id);
  if (known && (known.type !== 'batch' || known.namespace.id !== namespace.id))
    throw invalidField('id', 'expected a batch token of this namespace');
  const expiresMs = known?.expiresMs ?? sent.expire_time;
  if (!expiresMs)
    throw badRequest('expire_time is required: there is no record of a batch token with this id', 'expire_time');
  const task = await tokens.batchRevocations.revoke(coreContext(context).transaction, namespace, sent.id, expiresMs);
  return withLeases(deps, context, [{ saltedId: sent.id }], task);
}

async function revokeByTime(deps: TokenEngineDeps, sent: Sent, context: RequestContext): Promise<RunTask> {
  const { namespace } = context.request;
  const { entity_id: entityId } = sent;
  if (sent.expire_time) throw badRequest('expire_time requires id');
  if (entityId === '' && !sent.issued_after) throw badRequest('id, entity_id or issued_after is required');
  if (entityId !== '' && (!/^\w[\w.-]{0,127}$/.test(entityId) || namespaceIdOf(entityId) !== namespace.id))
    throw invalidField('entity_id', 'expected the ID of an entity of this namespace');
  const fromMs = sent.issued_after ?? 0;
  const toMs = Math.min(sent.issued_before || Infinity, context.nowMs);
  if (fromMs > toMs)
    throw badRequest(
      'issued_after must not be later than issued_before, or in the future. For tokens that were issued while ' +
        'the clock was ahead, give a past time and no issued_before',
      'issued_after',
    );
  const { transaction } = coreContext(context);
  const isUpToNow = toMs !== sent.issued_before;
  const generation = isUpToNow ? await deps.tokens().batchRevocations.nextGeneration(transaction) : undefined;
  const range = { fromMs, toMs, ttlSeconds: sent.creation_ttl || undefined, generation };
  const tasks: RunTask[] = [];
  // Stored under each ID that a token may carry, so that no later merge or deletion changes what is revoked.
  const ids = entityId === '' ? [''] : [...(await deps.identity().linkedIds(entityId, transaction))];
  for (const id of ids) tasks.push(await deps.tokens().batchRevocations.revokeRange(transaction, namespace, id, range));
  const scopes = ids.map((id) => ({ owner: id || namespace.id }));
  return withLeases(deps, context, scopes, async () => {
    for (const task of tasks) await task();
    return undefined;
  });
}

/** `auth/token/revoke-batch`. */
export const revokeBatchPath = (deps: TokenEngineDeps): PathDeclaration<null> =>
  defineCorePath('revoke-batch', {
    fields,
    help: { synopsis: 'Revokes batch tokens and their leases, by ID or by entity and issue time.' },
    sudo: true,
    alsoNeeds: 'auth/token/revoke or auth/token/revoke-accessor to be unrestricted',
    effect: 'revocation',
    update: {
      summary: 'Revoke batch tokens',
      response: returns.empty,
      handler: async (_: null, sent, context) => {
        // A policy that excepts the other revocations from `auth/token/*` could not name this path.
        if (['revoke', 'revoke-accessor'].every((path) => context.caller?.isRestricted?.(path, 'update')))
          throw new RequestError('permission-denied');
        const afterCommit = await (sent.id === '' ? revokeByTime : revokeById)(deps, sent, context);
        const entity = sent.entity_id === '' ? undefined : await deps.identity().entity(sent.entity_id);
        if (entity?.aliases.some(({ mountAccessor }) => mountAccessor.startsWith('oauth-resource-server_')))
          context.warn(sent.creation_ttl ? JWTS_BY_TTL : JWTS_LEFT);
        if (sent.entity_id === '' || entity) return { afterCommit };
        rationRevocation(coreContext(context).transaction);
        const warnings = ['entity_id: no entity has this ID: unless it was deleted, no token was revoked'];
        return { afterCommit: () => afterCommit().then(() => ({ warnings })) };
      },
    },
  });
