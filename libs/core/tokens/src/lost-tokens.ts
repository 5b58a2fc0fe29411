/* Describes the records of tokens in the report of a rollback. */
import { isDeepStrictEqual } from 'node:util';
import type { Comparison, EndChecks, TokenEntry } from '@coffer/core-api';
import { isoTime } from '@coffer/kernel';
import { lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord } from '@coffer/sdk';
import { parseAccessor, parseToken, tokenKey } from './records.ts';

const MAY_HAVE_EXPIRED =
  'It may only have expired on the former primary, and was renewed on the new one. ' +
  'Revoke it if the audit log has a revocation.';
const HAS_SURVIVORS =
  'Its children were kept. Use revoke-orphan if you have the token; revoking its accessor revokes them too.';
const LOST_RENEWAL = 'A renewal or another update is lost: it may expire sooner than its holder expects.';

const tokenDetails = (token: TokenEntry | undefined): Readonly<Record<string, unknown>> =>
  token ? { display_name: token.displayName, policies: token.policies, path: token.path } : {};

async function revokedToken(
  { saltedId, accessor }: Pick<TokenEntry, 'saltedId' | 'accessor'>,
  { surviving }: LostRecord,
  checks: EndChecks,
): Promise<LostObject> {
  const token = await surviving.getParsed(tokenKey(saltedId), parseToken);
  const object = {
    type: 'token',
    name: accessor,
    change: 'revoked',
    impact: 'access',
    details: tokenDetails(token),
    rights: token && { policies: token.policies, entityId: token.entityId },
    saltedTokenId: saltedId,
  } as const;
  if (await checks.tokenMayHaveExpired(saltedId)) return { ...object, remedy: MAY_HAVE_EXPIRED };
  if (await checks.hasSurvivors(saltedId)) return { ...object, remedy: HAS_SURVIVORS };
  const repeat = { method: 'POST', path: 'revoke-accessor', body: { accessor } } as const;
  return { ...object, remedy: 'Revoke it again by its accessor.', repeat };
}

/** The accessor's record is never rewritten, so it shows a revocation even if the new primary has renewed the token. */
export async function lostAccessor(record: LostRecord, { checks }: Comparison): Promise<LostObject | undefined> {
  const index = record.change === 'deleted' ? await record.surviving.getParsed(record.key, parseAccessor) : undefined;
  return index && revokedToken(index, record, checks);
}

export async function lostToken(record: LostRecord, { checks }: Comparison): Promise<LostObject | undefined> {
  const replaced = await record.replaced.getParsed(record.key, parseToken);
  const surviving = await record.surviving.getParsed(record.key, parseToken);
  if (!replaced) return undefined;
  if (replaced.revoking || replaced.numUses < 0) return surviving && revokedToken(replaced, record, checks);
  const object = { type: 'token', name: replaced.accessor, change: record.change, details: tokenDetails(replaced) };
  if (!surviving)
    return { ...object, impact: 'data', remedy: 'It is not valid on the new primary. Its holder needs a new one.' };
  if (replaced.numUses < surviving.numUses || replaced.expiresMs < surviving.expiresMs)
    return {
      ...object,
      impact: 'review',
      remedy: 'It has more uses or time left than it had. Revoke it if that matters.',
    };
  return { ...object, impact: 'data', remedy: LOST_RENEWAL };
}

const batchRevocation = (type: string, name: string, body: Readonly<Record<string, unknown>>): LostObject => ({
  type,
  name,
  change: 'revoked',
  impact: 'access',
  details: body,
  remedy: 'Write these details to auth/token/revoke-batch.',
  repeat: { method: 'POST', path: 'revoke-batch', body },
});

export async function lostBatchToken(record: LostRecord): Promise<LostObject | undefined> {
  const [replaced] = await lostVersions<{ readonly expiresMs: number }>(record);
  if (!replaced) return undefined;
  const body = { id: record.name, expire_time: isoTime(replaced.expiresMs) };
  return {
    ...batchRevocation('batch-token', record.name, body),
    resolvedBy: { member: 'expiresMs' },
    expiresMs: replaced.expiresMs,
  };
}

interface BatchRanges {
  readonly ranges: readonly { readonly fromMs: number; readonly toMs: number; readonly ttlSeconds?: number }[];
}

export async function lostBatchRanges(record: LostRecord): Promise<readonly LostObject[]> {
  const [replaced, surviving] = await lostVersions<BatchRanges>(record);
  const lost = replaced?.ranges.filter((range) => !surviving?.ranges.some((other) => isDeepStrictEqual(range, other)));
  return (lost ?? []).map((range) => ({
    ...batchRevocation('batch-tokens', record.name, {
      ...(record.name !== '-' && { entity_id: record.name }),
      issued_after: isoTime(range.fromMs),
      issued_before: isoTime(range.toMs),
      creation_ttl: range.ttlSeconds,
    }),
    ...('generation' in range && { isOpenEnded: true }),
    // Repeated with an end time, the range has no generation.
    resolvedBy: {
      member: 'ranges',
      item: Object.fromEntries(Object.entries(range).filter(([name]) => name !== 'generation')),
    },
  }));
}

/** The `LostObject.type` of a rotation or retirement of the batch token key. */
export const BATCH_KEY_TYPE = 'batch-token-key';

interface BatchKeys {
  readonly keys: readonly { readonly version: number; readonly rotatedMs?: number }[];
}

/** A cluster also adds a key by itself, which invalidates no token. */
export async function lostBatchKeys(record: LostRecord): Promise<LostObject | undefined> {
  const [replaced, surviving] = await lostVersions<BatchKeys>(record);
  const accepted = surviving?.keys ?? [{ version: 1 }];
  const oldest = replaced?.keys.at(-1)?.version ?? 1;
  const retired = accepted.map(({ version }) => version).filter((version) => version < oldest);
  const isRotated = replaced?.keys.some(
    (key) => key.rotatedMs && !accepted.some((other) => isDeepStrictEqual(key, other)),
  );
  if (retired.length === 0 && !isRotated) return undefined;
  return {
    type: BATCH_KEY_TYPE,
    name: 'rotate/batch-token-key',
    change: 'rotated',
    impact: 'access',
    details: { retired_versions: retired },
    remedy: 'If the key was rotated or retired to invalidate batch tokens, or with the derivation key, do that again.',
  };
}
