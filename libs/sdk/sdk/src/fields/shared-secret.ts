import { collection } from '../collection.ts';
import type { RequestContext } from '../context.ts';
import { defineSecretType } from '../define-secret-type.ts';
import type { DefinedSecretType } from '../define-secret-type.ts';
import type { MountContext } from '../engine.ts';
import { badRequest } from '../errors.ts';
import { DERIVED_KEPT } from '../record-kinds.ts';
import type { RecordKinds } from '../record-kinds.ts';
import { field } from './field.ts';
import { MadeOnce } from '../work/made-once.ts';
import type { FollowUp, Response } from '../response.ts';
import type { RenewalContext, SecretGrant, SecretType } from '../secret-type.ts';
import type { AnyData, ResponseWith } from '../responses/returns.ts';

/** For the fields of a role. */
export const sharingFields = {
  share_per_entity: field.bool(
    'Whether all tokens of an entity share one set of credentials, which is replaced before it expires.',
  ),
};

/** The latest secret of an entity. */
interface Shared {
  readonly id: string;
  /** Secret. */
  readonly data: Readonly<Record<string, unknown>>;
  readonly grant: SecretGrant;
  /** The role as it was: another one makes something else. */
  readonly role: string;
  /** From then on others get another one. Wall-clock milliseconds. */
  readonly replacedMs: number;
  readonly endMs: number;
}

/** What the lease of one holder keeps. */
interface Share {
  readonly id: string;
  /** Of the role and the entity. */
  readonly key: string;
  readonly holder: string;
  readonly endMs: number;
  readonly internal: SecretGrant['internal'];
}

const shared = collection<Shared>('shared-secret/last/');
const holders = collection<true>('shared-secret/holder/');

/** What a mount stores for `defineSharedSecret`. */
export const SHARED_SECRET_RECORDS: RecordKinds = { 'shared-secret/': DERIVED_KEPT };

export interface SharingRole {
  readonly name: string;
  /** As it is stored. */
  readonly role: object;
  readonly isShared: boolean | undefined;
}

export interface SharedSecret<E> {
  /** One of `secretTypes`, beside that of secrets for one. */
  readonly secretType: SecretType<E>;
  /**
   * What `make` answers, or what it answered to the caller's entity before. Callers without an entity share nothing.
   *
   * @param make grants a secret of the type, and does all that it does by the context that it gets
   * @throws what `make` throws
   */
  answer<D extends AnyData>(
    engine: E,
    role: SharingRole,
    context: RequestContext,
    make: (context: RequestContext) => Promise<ResponseWith<D>>,
  ): Promise<ResponseWith<D>>;
  answer(
    engine: E,
    role: SharingRole,
    context: RequestContext,
    make: (context: RequestContext) => Promise<Response>,
  ): Promise<Response>;
}

/**
 * Lets the replicas of a service share what is made for one of them: a user of a database, say. Each has a lease of its
 * own, and the secret ends with the last of them. Who asks late in its life gets another one, so that each has at least
 * half of the usual time, and nobody is left without.
 *
 * @example
 *     export const sharedUser = defineSharedSecret(userSecret);
 *     // in a handler
 *     const sharing = { name, role, isShared: role.isSharedPerEntity };
 *     return sharedUser.answer(database, sharing, context, (own) => makeUser(database, role, own));
 */
export function defineSharedSecret<E extends { readonly mount: MountContext }, I extends object>(
  type: DefinedSecretType<E, I>,
): SharedSecret<E> {
  const underWay = new WeakMap<E, MadeOnce>();
  const own: SecretType<E> = type;

  const secretType = defineSecretType(`shared-${type.type}`, {
    async renew(engine: E, { id, holder, internal, endMs }: Share, context: RenewalContext) {
      if (!(await holders.has(context.view, `${id}/${holder}`))) throw badRequest('the shared secret was revoked');
      // The secret itself lives until its end: there is nothing to change outside.
      const leaseTerms = () => ({ ttlSeconds: 0, expiresMs: endMs });
      const terms = (await own.renew?.(engine, internal, { ...context, leaseTerms })) ?? { ttlSeconds: 0 };
      return { ...terms, maxTtlSeconds: Math.floor((endMs - context.issuedMs) / 1000) };
    },
    async revoke(engine: E, share: Share, context: RequestContext): Promise<void> {
      if (await isLast(engine, share, context.terminateSessions)) await own.revoke(engine, share.internal, context);
    },
  });

  function join({ mount }: E, key: string, found: Shared, { view, nowMs }: RequestContext): Response {
    const { id, data, grant, endMs } = found;
    const holder = mount.random.uuid();
    holders.put(view, `${id}/${holder}`, true);
    const leftSeconds = Math.floor((endMs - nowMs) / 1000);
    const terms = {
      ttlSeconds: Math.min(grant.ttlSeconds, leftSeconds),
      maxTtlSeconds: leftSeconds,
      renewable: grant.renewable,
    };
    return { data, secret: secretType.grant({ id, key, holder, endMs, internal: grant.internal }, terms) };
  }

  return Object.freeze({
    secretType,
    async answer(
      engine: E,
      { name, role, isShared }: SharingRole,
      context: RequestContext,
      make: (context: RequestContext) => Promise<Response>,
    ): Promise<Response> {
      const { mount } = engine;
      const { caller, request, view, nowMs } = context;
      if (!isShared || !caller?.entityId) return make(context);
      // The stored secret may be the original cluster's, which no lease of a copy may end.
      if (mount.system.takeoverRefusal?.()) return make(context);
      const key = `${name}/${caller.entityId}`;
      const text = JSON.stringify(role);
      const isGood = (found: Shared | undefined): found is Shared => found?.role === text && nowMs < found.replacedMs;
      const found = await shared.get(view, key);
      if (isGood(found)) return join(engine, key, found, context);
      const once = underWay.get(engine) ?? new MadeOnce(mount.clock);
      underWay.set(engine, once);
      for (let other = once.other(key, request); other; other = once.other(key, request)) {
        await other;
        const made = await shared.get(mount.view, key);
        // It overtook what this run has read, which is thus run again, and reads the same.
        if (isGood(made)) return join(engine, key, made, context);
      }
      const making = makeToShare(mount, text, context, make);
      const committed = once.begin(key, request, making);
      const made = await making;
      shared.put(view, key, made);
      const afterCommit = (): Promise<FollowUp> => {
        committed();
        return Promise.resolve({ data: made.data });
      };
      return { ...join(engine, key, made, context), afterCommit };
    },
  });
}

/** Something that lives as long as its leases may be renewed. */
async function makeToShare(
  { random, system }: MountContext,
  role: string,
  context: RequestContext,
  make: (context: RequestContext) => Promise<Response>,
): Promise<Shared> {
  const longest: RequestContext['leaseTerms'] = ({ maxTtlSeconds }) =>
    context.leaseTerms({ ttlSeconds: maxTtlSeconds || system.maxLeaseTtlSeconds(), maxTtlSeconds });
  const { data = {}, secret: grant } = await make({ ...context, leaseTerms: longest });
  if (!grant) throw new Error('what is shared has a lease');
  const { ttlSeconds } = context.leaseTerms(grant);
  const { ttlSeconds: lifeSeconds, expiresMs: endMs } = longest(grant);
  const replacedMs = endMs - Math.min(ttlSeconds, lifeSeconds / 2) * 1000;
  return { id: random.uuid(), data, grant: { ...grant, ttlSeconds }, role, replacedMs, endMs };
}

/**
 * Whether nobody else holds the secret. Nobody gets it any more then: that is written at once, before it is taken away
 * outside.
 */
function isLast(
  { mount }: { readonly mount: MountContext },
  { id, key, holder }: Share,
  isLeaked = false,
): Promise<boolean> {
  return mount.transact(async (view) => {
    // All holders have the same password, so a leak takes it from all.
    for (const each of isLeaked ? await holders.list(view, `${id}/`) : [holder]) holders.delete(view, `${id}/${each}`);
    if ((await holders.list(view, `${id}/`)).length > 0) return false;
    if ((await shared.get(view, key))?.id === id) shared.delete(view, key);
    return true;
  });
}
