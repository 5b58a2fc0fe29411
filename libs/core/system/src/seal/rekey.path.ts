import type { CorePathTraits } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field, returns, samePaths } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { MaybePromise } from '@coffer/kernel';
import type { Detail, PathDeclaration, RequestContext, Response, StorageView } from '@coffer/sdk';
import { beginningData, participantOf } from './attempt-owner.ts';
import { storedSharesField, withShare } from './seal.path.ts';
import type { Rekey, RekeyResult, RekeyStatus, VerifyStatus } from './rekey.ts';
import type { RekeyRequest } from './rekey-target.ts';

/** What a family of paths changes. */
interface Target {
  readonly rekey: () => MaybePromise<Rekey>;
  /** Below the system mount: the shares that PGP keys were given, as they were handed out. */
  readonly backupKey: string;
  /** Of `init`, beside those of the family. */
  readonly initTraits?: CorePathTraits;
}

export interface RekeyPathDeps {
  readonly rekey: () => Rekey;
  /** The same of the recovery key. @throws RequestError for a seal that has none */
  readonly recovery: () => MaybePromise<Rekey>;
}

interface Backup {
  readonly nonce: string;
  readonly keys: Readonly<Record<string, readonly string[]>>;
  readonly keysBase64: Readonly<Record<string, readonly string[]>>;
}

const shareFields = {
  key: field.string('A key share, in hex or base64.', { secret: true }),
  nonce: field.string('The nonce of the attempt.', { usedBy: ['update', 'delete'] }),
};

const initFields = {
  secret_shares: field.int('Number of shares to split the key into.', { default: 0 }),
  secret_threshold: field.int('Number of shares required to reconstruct the key.', { default: 0 }),
  stored_shares: storedSharesField,
  nonce: field.string('Nonce of the rekey. Required to cancel it without a token.', {
    default: '',
    usedBy: ['delete'],
  }),
  pgp_keys: field.commaStrings('A PGP public key for each share.'),
  backup: field.bool('Store a backup of the PGP-encrypted shares.', { default: false }),
  require_verification: field.bool('Require a threshold of the new shares to be submitted before they take effect.', {
    default: false,
  }),
};

function statusData(status: RekeyStatus): Record<string, unknown> {
  const { request, beginning } = status;
  if (!request || !beginning) return { started: false, t: 0, n: 0, required: status.required };
  return {
    started: true,
    ...beginningData(beginning),
    t: request.threshold,
    n: request.shares,
    progress: status.progress,
    required: status.required,
    verification_required: request.requireVerification,
    verification_nonce: status.verificationNonce,
    ...(request.pgpKeys.length > 0 ? { pgp_fingerprints: status.pgpFingerprints, backup: request.backup } : {}),
  };
}

function resultData(result: RekeyResult): Record<string, unknown> {
  return {
    complete: true,
    nonce: result.nonce,
    keys: result.keys,
    keys_base64: result.keysBase64,
    ...(result.pgpFingerprints.length > 0 ? { pgp_fingerprints: result.pgpFingerprints } : {}),
    backup: result.backup,
    verification_required: result.verificationNonce !== '',
    ...(result.verificationNonce === '' ? {} : { verification_nonce: result.verificationNonce }),
    ...(result.outcomeUnknown ? { outcome_unknown: true } : {}),
  };
}

/** The same for the older paths: all members, whatever there is to tell. */
function olderStatusData(status: RekeyStatus): Record<string, unknown> {
  const { verification_nonce: nonce, ...told } = statusData(status);
  return {
    ...NOTHING_STARTED,
    ...told,
    ...(nonce === undefined || nonce === '' ? {} : { verification_nonce: nonce }),
  };
}

const NOTHING_STARTED = {
  nonce: '',
  progress: 0,
  pgp_fingerprints: null,
  backup: false,
  verification_required: false,
} as const;

/** How a family of paths answers. */
interface Shape {
  readonly bare?: true;
  readonly status: (status: RekeyStatus) => Record<string, unknown>;
  readonly result: (result: RekeyResult) => Record<string, unknown>;
  /** @throws RequestError for a request that this family refuses */
  readonly check: (request: RekeyRequest) => void;
}

const NEWER: Shape = { status: statusData, result: resultData, check: () => undefined };
const OLDER: Shape = {
  bare: true,
  status: olderStatusData,
  result: (result) => ({ pgp_fingerprints: null, ...resultData(result) }),
  check: ({ backup, pgpKeys }) => {
    if (backup && pgpKeys.length === 0)
      throw badRequest('cannot request a backup of the new keys without providing PGP keys for encryption');
  },
};

const answer = ({ bare }: Shape, data: Record<string, unknown>): Response => ({ ...(bare ? { bare } : {}), data });

function storeBackup(view: StorageView, key: string, result: RekeyResult): void {
  const byFingerprint = (texts: readonly string[]): Record<string, readonly string[]> => {
    const grouped = new Map<string, string[]>();
    result.pgpFingerprints.forEach((fingerprint, index) => {
      grouped.set(fingerprint, [...(grouped.get(fingerprint) ?? []), texts[index] ?? '']);
    });
    return Object.fromEntries(grouped);
  };
  view.putJson(key, {
    nonce: result.nonce,
    keys: byFingerprint(result.keys),
    keysBase64: byFingerprint(result.keysBase64),
  } satisfies Backup);
}

const UNKNOWN_OUTCOME =
  'Leadership was lost during the rekey: keep both the new and the old shares until you know which set unseals.';
const BACKUP_FAILED = 'Failed to store the backup of the encrypted shares.';

/** The shares are in force and must be handed out, even if the copy could not be kept. */
async function backedUp(store: () => Promise<void>): Promise<boolean> {
  try {
    await store();
    return true;
  } catch {
    return false;
  }
}

/** The answer with new shares; keeps their copy where that was asked for. */
async function handOut(result: RekeyResult, deps: Target, shape: Shape, context: RequestContext): Promise<Response> {
  const { transact } = coreContext(context).mount.context;
  const details: (Detail & { readonly warning: string })[] = [];
  if (result.outcomeUnknown) details.push({ type: 'shares-uncertain', warning: UNKNOWN_OUTCOME });
  let { backup } = result;
  if (backup && result.pgpFingerprints.length > 0) {
    backup = await backedUp(() => transact((view) => storeBackup(view, deps.backupKey, result)));
    if (!backup) details.push({ type: 'backup-not-stored', warning: BACKUP_FAILED });
  }
  const warnings = details.map(({ warning }) => warning);
  return { ...answer(shape, shape.result({ ...result, backup })), warnings, details };
}

/** Of paths whose answer may hold new shares. */
const HANDS_OUT = { answerDespiteAuditFailure: true, secretAnswer: true } as const satisfies CorePathTraits;

function required(name: string, value: string | undefined): string {
  if (value === undefined || value === '') throw badRequest(`missing required field '${name}'`);
  return value;
}

function initPath(pattern: string, deps: Target, traits: CorePathTraits, shape: Shape): PathDeclaration<unknown> {
  return defineCorePath(pattern, {
    fields: initFields,
    help: { synopsis: 'Starts, reads or cancels a rekey, which replaces the key shares.' },
    onSecondary: 'serve',
    onFullDisk: 'reserve',
    ...traits,
    ...deps.initTraits,
    auditPublicFields: ['secret_shares', 'secret_threshold', 'require_verification'],
    read: {
      summary: 'Read the rekey progress',
      runs: 'active',
      handler: async (_: unknown, _fields, context): Promise<Response> =>
        answer(shape, shape.status(await (await deps.rekey()).status(participantOf(context)))),
    },
    update: {
      summary: 'Start a rekey',
      handler: (_: unknown, fields, context): Response => {
        const request = {
          shares: fields.secret_shares,
          threshold: fields.secret_threshold,
          pgpKeys: fields.pgp_keys ?? [],
          backup: fields.backup,
          requireVerification: fields.require_verification,
        };
        shape.check(request);
        const by = participantOf(context);
        const wouldLeak = traits.neverWrapped === true && context.request.wrapTtlSeconds !== undefined;
        // Once: it may make the first shares.
        return {
          afterCommit: async () => {
            const begun = await (await deps.rekey()).start(request, by, wouldLeak);
            return 'keys' in begun ? handOut(begun, deps, shape, context) : answer(shape, shape.status(begun));
          },
        };
      },
    },
    delete: {
      summary: 'Cancel the rekey',
      response: returns.empty,
      handler: async (_: unknown, { nonce }, context): Promise<undefined> => {
        await (await deps.rekey()).cancel(nonce, participantOf(context));
        return undefined;
      },
    },
  });
}

function updatePath(pattern: string, deps: Target, traits: object, shape: Shape): PathDeclaration<unknown> {
  return defineCorePath(pattern, {
    fields: shareFields,
    help: { synopsis: 'Submits a current key share to authorize the rekey.' },
    onSecondary: 'serve',
    onFullDisk: 'reserve',
    ...traits,
    ...HANDS_OUT,
    update: {
      summary: 'Submit a key share',
      handler: (_: unknown, fields, context): Response => {
        const key = required('key', fields.key);
        const nonce = required('nonce', fields.nonce);
        const by = participantOf(context);
        // Once: a second run would find the attempt over, and the new shares would be lost.
        return {
          afterCommit: async () => {
            const result = await withShare(key, context.request, async (share) =>
              (await deps.rekey()).give(nonce, share, by),
            );
            if (!result) return answer(shape, { ...shape.status(await (await deps.rekey()).status(by)), nonce });
            return handOut(result, deps, shape, context);
          },
        };
      },
    },
  });
}

function verifyPath(pattern: string, deps: Target, traits: object, shape: Shape): PathDeclaration<unknown> {
  const data = ({ nonce, started, threshold, shares, progress }: VerifyStatus): Record<string, unknown> => ({
    nonce,
    started,
    t: threshold,
    n: shares,
    progress,
  });
  return defineCorePath(pattern, {
    fields: shareFields,
    help: { synopsis: 'Submits a new key share to verify the rekey.' },
    onSecondary: 'serve',
    onFullDisk: 'reserve',
    ...traits,
    read: {
      summary: 'Read the verification progress',
      runs: 'active',
      handler: async (_: unknown, _fields, context) =>
        answer(shape, data((await deps.rekey()).verifyStatus(participantOf(context)))),
    },
    update: {
      summary: 'Submit a new key share',
      handler: (_: unknown, fields, context): Response => {
        const by = participantOf(context);
        const key = required('key', fields.key);
        const given = required('nonce', fields.nonce);
        return {
          afterCommit: async () => {
            const nonce = await withShare(key, context.request, async (share) =>
              (await deps.rekey()).verify(given, share, by),
            );
            if (nonce !== undefined) return answer(shape, { complete: true, nonce });
            return answer(shape, { ...data((await deps.rekey()).verifyStatus(by)), nonce: given });
          },
        };
      },
    },
    delete: {
      summary: 'Restart the verification',
      handler: async (_: unknown, fields, context): Promise<Response> =>
        answer(shape, data(await (await deps.rekey()).restartVerification(fields.nonce ?? '', participantOf(context)))),
    },
  });
}

function backupPath(pattern: string, { rekey, backupKey }: Target, traits: object): PathDeclaration<unknown> {
  return defineCorePath(pattern, {
    fields: {},
    help: { synopsis: 'Reads or deletes the backup of the PGP-encrypted shares from the last rekey.' },
    onSecondary: 'reject',
    ...traits,
    read: {
      summary: 'Read the backup',
      runs: 'active',
      handler: async (_: unknown, _fields, { view }): Promise<Response> => {
        await rekey();
        const backup = await view.getJson<Backup>(backupKey);
        if (!backup) throw badRequest('no backed-up keys found');
        return {
          alsoAtTopLevel: true,
          data: { nonce: backup.nonce, keys: backup.keys, keys_base64: backup.keysBase64 },
        };
      },
    },
    delete: {
      summary: 'Delete the backup',
      response: returns.empty,
      handler: async (_: unknown, _fields, { view }): Promise<undefined> => {
        await rekey();
        view.delete(backupKey);
        return undefined;
      },
    },
  });
}

const OLD_TRAITS = {
  enabledByListener: 'unauthenticated-rekey',
  hidden: true,
  neverWrapped: true,
} as const satisfies CorePathTraits;

/**
 * `sys/rotate/root/…` and `sys/rotate/recovery/…`, and the older `sys/rekey/…` and `sys/rekey-recovery-key/…`, which a
 * listener can open.
 */
export function rekeyPaths({ rekey, recovery }: RekeyPathDeps): readonly PathDeclaration<unknown>[] {
  const sudo = { sudo: true } as const;
  const root: Target = { rekey, backupKey: SHARE_BACKUP_KEYS[0] };
  const other: Target = { rekey: recovery, backupKey: SHARE_BACKUP_KEYS[1], initTraits: HANDS_OUT };
  const newer = (prefix: string, target: Target): readonly PathDeclaration<unknown>[] => [
    initPath(`${prefix}/init`, target, sudo, NEWER),
    updatePath(`${prefix}/update`, target, sudo, NEWER),
    verifyPath(`${prefix}/verify`, target, sudo, NEWER),
    backupPath(`${prefix}/backup`, target, sudo),
  ];
  const older = (prefix: string, target: Target): readonly PathDeclaration<unknown>[] => [
    initPath(`${prefix}/init`, target, OLD_TRAITS, OLDER),
    // The new shares: who asks to have them wrapped, or must, gets them so here, too.
    updatePath(`${prefix}/update`, target, { ...OLD_TRAITS, neverWrapped: false }, OLDER),
    verifyPath(`${prefix}/verify`, target, OLD_TRAITS, OLDER),
  ];
  const paths = [
    ...newer('rotate/root', root),
    ...newer('rotate/recovery', other),
    ...older('rekey', root),
    ...older('rekey-recovery-key', other),
    backupPath('rekey/backup', root, sudo),
    backupPath('rekey/recovery-key-backup', other, sudo),
  ];
  return paths.map((path) => {
    const same = SAME_PATHS.find((patterns) => patterns.includes(path.pattern));
    return same ? { ...path, otherPaths: samePaths(...same) } : path;
  });
}

/** Each current path with its older name. */
const SAME_PATHS: readonly (readonly string[])[] = [
  ...['init', 'update', 'verify', 'backup'].map((step) => [`rotate/root/${step}`, `rekey/${step}`]),
  ...['init', 'update', 'verify'].map((step) => [`rotate/recovery/${step}`, `rekey-recovery-key/${step}`]),
  ['rotate/recovery/backup', 'rekey/recovery-key-backup'],
];

/** Where the system mount stores the PGP-encrypted unseal keys and recovery keys of the last rekey. */
export const SHARE_BACKUP_KEYS = ['unseal-keys-backup', 'recovery-keys-backup'] as const;
