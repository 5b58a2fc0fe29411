/* How an engine explains its records in the report of a restore, or of the writes that a DR failover lost. */
import type { MaybePromise } from '@coffer/kernel';
import type { FormerConfig } from './outbound/former-configs.ts';
import { formerConfigsKey } from './outbound/kept-config.ts';
import type { ReadableView } from './storage-view.ts';

/** One side of the comparison. */
export interface ComparedView extends Pick<ReadableView, 'getJson' | 'getParsed'> {
  /** Names directly below a prefix on either side, in no order. */
  list(prefix: string): MaybePromise<readonly string[]>;
}

/** A record that the replaced state has written, and that is different in the surviving one. */
export interface LostRecord {
  /** In both views. */
  readonly key: string;
  /** The key without the prefix that its describer is declared for. */
  readonly name: string;
  readonly change: 'created' | 'changed' | 'deleted';
  /** The log shows that the former primary wrote a value, even if it deleted the record later. */
  readonly wasWritten: boolean;
  /** The state that is replaced: the former primary's, or the one before a restore. */
  readonly replaced: ComparedView;
  /** The state that takes its place: the new primary's, or the snapshot. */
  readonly surviving: ComparedView;
}

/**
 * Most urgent first. `access`: withdrawn access may be back. `external`: another system has a credential that the new
 * primary does not know. `key`: key material is missing. `review`: unknown. `data`: missing, and exposes nothing.
 */
export const LOST_IMPACTS = ['access', 'external', 'key', 'review', 'data'] as const;

/** A request that withdraws access again. It must not grant anything, nor destroy secrets or keys. */
export interface RepeatRequest {
  readonly method: 'POST' | 'DELETE';
  /** Relative to the mount. */
  readonly path: string;
  readonly body?: Readonly<Record<string, unknown>>;
}

/** An entry of the report. It must hold no secret. */
export interface LostObject {
  readonly type: string;
  readonly name: string;
  readonly change: LostRecord['change'] | 'revoked' | 'rotated' | 'disabled' | 'locked';
  readonly impact: (typeof LOST_IMPACTS)[number];
  /** What an operator does about it on the new primary, in whole sentences. */
  readonly remedy: string;
  readonly details?: Readonly<Record<string, unknown>>;
  /**
   * Offered only while the new primary has not written the record. The exception is the change `revoked`, whose
   * request must address something that cannot be created again, such as an accessor or a serial number.
   */
  readonly repeat?: RepeatRequest | undefined;
  /** Replaces `repeat` in a restore. Unlike a new primary, a restored state has not built on the object. */
  readonly repeatAfterRestore?: RepeatRequest;
  /** Of a deletion that has left no trace of a credential: a restore also lists it as a leftover, with this remedy. */
  readonly leftoverRemedy?: string | undefined;
  /** Its lost key or password exists only in Coffer, which cannot replace it. Only an exact rollback may lose it. */
  readonly isOnlyCopy?: boolean;
  /** It went with its mount, and so did the record of what it had revoked. A restore brings it back only by force. */
  readonly hasLostRevocations?: boolean;
  /** Storage prefixes that `repeat` deletes too: it is not offered once the new primary has written there. */
  readonly contents?: readonly string[];
  /**
   * The JSON record's member that has this item, or is set to a value other than `otherThan`, once the write is
   * repeated. A deletion needs none.
   */
  readonly resolvedBy?: { readonly member: string; readonly item?: unknown; readonly otherThan?: string | undefined };
  /** Of a revoked token: its salted ID, which the orphans that it created refer to. It is not shown. */
  readonly saltedTokenId?: string;
  /** Of a revocation of batch tokens: its request had no end time. */
  readonly isOpenEnded?: boolean;
  /** Of a login credential: how to find its batch tokens. It is not shown. */
  readonly login?:
    | {
        /** The name of its entity alias. */
        readonly alias: string;
        /** Other credentials have the same alias. */
        readonly isShared?: boolean;
        /** The key of the record that makes its logins yield service tokens. */
        readonly serviceRoleKey?: string | undefined;
      }
    | undefined;
  /** Of a token or login credential: its policies, and the token's entity. Left out: it may have had any. */
  readonly rights?: { readonly policies: readonly string[]; readonly entityId?: string } | undefined;
  /** Of a policy: the prefixes of all paths that it grants. They are not shown. */
  readonly paths?: readonly string[] | undefined;
  /** From this wall-clock time on, the loss does not matter. */
  readonly expiresMs?: number;
}

/** @returns undefined if nothing is lost, or another record tells of it */
export type LostRecordDescriber<C = unknown> = (
  record: LostRecord,
  comparison: C,
) => MaybePromise<LostObject | readonly LostObject[] | undefined>;

/** Names the valid credentials that a record of the new primary stands for, if they may postdate the failover. */
export type CredentialFinder = (record: {
  /** The key without the prefix that the finder is declared for. */
  readonly name: string;
  /** It was written after the failover. */
  readonly isNew: boolean;
  readonly nowMs: number;
  /** Its JSON. */
  readonly read: () => Promise<unknown>;
}) => MaybePromise<{ readonly text: string; readonly revoke?: RepeatRequest } | undefined>;

/** The JSON record in the replaced state, and in the surviving one. */
export async function lostVersions<T>({
  key,
  replaced,
  surviving,
}: LostRecord): Promise<readonly [T | undefined, T | undefined]> {
  return [await replaced.getJson<T>(key), await surviving.getJson<T>(key)];
}

/**
 * Describes users, roles and other named records that control access.
 *
 * @param deletePath the API path before the name. Leave it out if a deletion could grant access
 */
export function lostAccessRecord(
  type: string,
  deletePath?: string,
): (record: Pick<LostRecord, 'name' | 'change'>) => LostObject {
  return ({ name, change }) => {
    const object = { type, name, change };
    if (change === 'created') return { ...object, impact: 'review', remedy: 'Create it again if it is needed.' };
    if (change === 'changed')
      return {
        ...object,
        impact: 'access',
        remedy: 'Its earlier settings and credentials apply. Make the change again.',
      };
    const repeat = deletePath === undefined ? undefined : { method: 'DELETE' as const, path: deletePath + name };
    return { ...object, impact: 'access', remedy: 'Delete it again.', repeat };
  };
}

/** Describes records that hold key material. */
export function lostKeyRecord(type: string): (record: Pick<LostRecord, 'name' | 'change'>) => LostObject {
  const remedy = 'Only the saved snapshot has it. Replace it, and all that was made with it.';
  return ({ name, change }) =>
    change === 'created'
      ? { type, name, change, impact: 'key', remedy, isOnlyCopy: true }
      : lostAccessRecord(type)({ name, change });
}

/** An account in another system. The secret is compared, and never reported. */
export interface ManagedAccount {
  readonly username: unknown;
  /** The second user of a static role. */
  readonly alternateUsername?: string | undefined;
  readonly secret: unknown;
}

const MAY_BE_OUTDATED =
  "It had been deleted, and is back with the snapshot's credential. If that was rotated before the deletion, it is " +
  'outdated: rotate a role, and write the valid credential to a configuration.';

const hasSecret = ({ secret }: ManagedAccount): boolean => [secret].flat().some(Boolean);
const hasSameSecret = (one: ManagedAccount, other: ManagedAccount | undefined): boolean =>
  JSON.stringify(one.secret) === JSON.stringify(other?.secret);

/** Tells `LostObject.isOnlyCopy` for the credential in a record of the replaced state. */
export type OnlyCopyCheck<T> = (stored: T, record: LostRecord) => MaybePromise<boolean>;

/** Describes records that hold the credential of an account in another system. @param remedy for a lost rotation */
export function lostAccountRecord<T>(
  type: string,
  accountOf: (stored: T) => ManagedAccount,
  remedy: (name: string, hadAlternate: boolean) => string,
  isOnlyCopy?: OnlyCopyCheck<T>,
): (record: LostRecord) => Promise<LostObject> {
  return async (record) => {
    const { change } = record;
    const name = record.name || record.key;
    const [present, saved] = await lostVersions<T>(record);
    const [replaced, surviving] = [present, saved].map((stored) => (stored ? accountOf(stored) : undefined));
    const { username } = replaced ?? surviving ?? {};
    const alternate = replaced?.alternateUsername ?? surviving?.alternateUsername;
    const details = alternate === undefined ? { username } : { username, alternate_username: alternate };
    const object = { ...lostAccessRecord(type)({ name, change }), details };
    if (!replaced) return surviving && hasSecret(surviving) ? { ...object, leftoverRemedy: MAY_BE_OUTDATED } : object;
    if (hasSameSecret(replaced, surviving)) return object;
    const isGone = present !== undefined && (await isOnlyCopy?.(present, record)) === true;
    const lost = { ...object, impact: 'external', ...(isGone && { isOnlyCopy: true }) } as const;
    if (surviving) return { ...lost, change: 'rotated', remedy: remedy(name, alternate !== undefined) };
    const created =
      'Create it again. If its credential was rotated, reset that in the other system, or read it from a snapshot ' +
      'that has it.';
    return { ...lost, remedy: created };
  };
}

/** Describes the configuration that holds an engine's own credential. */
export function lostRootCredential<T>(
  accountOf: (stored: T) => ManagedAccount,
  isOnlyCopy?: OnlyCopyCheck<T>,
): LostRecordDescriber {
  const describe = lostAccountRecord(
    'connection',
    accountOf,
    () =>
      'The stored credential is outdated. Reset it in the other system, or read it from a snapshot that has it. ' +
      'Write it to this configuration, check the other settings, and rotate the root credential.',
    isOnlyCopy,
  );
  return async (record) => {
    const object = await describe(record);
    const surviving = await record.surviving.getJson<T>(record.key);
    if (object.leftoverRemedy === undefined || !surviving) return object;
    // The newest hidden copy of a deleted configuration has its last credential.
    const [last] = (await record.replaced.getJson<readonly FormerConfig<T>[]>(formerConfigsKey(record.name))) ?? [];
    const isCurrent = last !== undefined && hasSameSecret(accountOf(last.config), accountOf(surviving));
    return isCurrent ? { ...object, leftoverRemedy: undefined } : object;
  };
}
