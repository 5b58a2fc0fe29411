import type { CorePathTraits } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import type { MaybePromise } from '@coffer/kernel';
import { badRequest, field, returns, samePaths } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { beginningData, participantOf } from './attempt-owner.ts';
import { decodeToken } from './generate-root.ts';
import type { GenerateRoot, GenerateRootStatus } from './generate-root.ts';
import { withShare } from './seal.path.ts';

export interface GenerateRootPathDeps {
  readonly generateRoot: () => GenerateRoot;
}

function statusData(status: GenerateRootStatus): Record<string, unknown> {
  return {
    started: status.started,
    progress: status.progress,
    required: status.required,
    complete: status.complete,
    otp: status.otp,
    otp_length: status.otpLength,
    ...(status.beginning ? beginningData(status.beginning) : {}),
    ...(status.pgpFingerprint === undefined ? {} : { pgp_fingerprint: status.pgpFingerprint }),
    ...(status.encodedToken === undefined
      ? {}
      : { encoded_token: status.encodedToken, encoded_root_token: status.encodedToken }),
  };
}

/** The same for the older paths: all members, whatever there is to tell. */
function olderStatusData(status: GenerateRootStatus): Record<string, unknown> {
  return { nonce: '', pgp_fingerprint: '', encoded_token: '', encoded_root_token: '', ...statusData(status) };
}

/** How a family of paths answers. */
interface Shape {
  readonly bare: boolean;
  readonly data: (status: GenerateRootStatus) => Record<string, unknown>;
  /** Members that are told otherwise after a share. */
  readonly afterShare: Readonly<Record<string, unknown>>;
}

const NEWER: Shape = { bare: false, data: statusData, afterShare: {} };
const OLDER: Shape = { bare: true, data: olderStatusData, afterShare: { otp_length: 0 } };

const answer = ({ bare, data }: Shape, status: GenerateRootStatus, more: object = {}): Response => ({
  ...(bare ? { bare } : {}),
  data: { ...data(status), ...more },
});

/** '' is the same as nothing. */
const given = (text: string | undefined): string | undefined => (text === '' ? undefined : text);

function attemptPath(
  pattern: string,
  deps: GenerateRootPathDeps,
  traits: object,
  shape: Shape,
): PathDeclaration<unknown> {
  return defineCorePath(pattern, {
    fields: {
      otp: field.string('One-time password (OTP) that encodes the new root token. Must be as long as the token.', {
        secret: true,
      }),
      pgp_key: field.string('PGP public key to encrypt the new root token with.'),
      nonce: field.string('Nonce of the attempt. Required to cancel it without a token.', {
        default: '',
        usedBy: ['delete'],
      }),
    },
    help: { synopsis: 'Starts, reads or cancels a root token generation.' },
    onSecondary: 'reject',
    onFullDisk: 'reserve',
    ...traits,
    read: {
      summary: 'Read the root generation progress',
      runs: 'active',
      handler: async (_: unknown, _fields, context): Promise<Response> =>
        answer(shape, await deps.generateRoot().status(participantOf(context))),
    },
    update: {
      summary: 'Begin',
      handler: async (_: unknown, fields, context): Promise<Response> => {
        const otp = given(fields.otp);
        const pgpKey = given(fields.pgp_key);
        const wanted = { ...(otp === undefined ? {} : { otp }), ...(pgpKey === undefined ? {} : { pgpKey }) };
        const status = await deps.generateRoot().start(wanted, participantOf(context));
        return answer(shape, status);
      },
    },
    delete: {
      summary: 'Cancel',
      response: returns.empty,
      handler: async (_: unknown, { nonce }, context): Promise<undefined> => {
        await deps.generateRoot().cancel(nonce, participantOf(context));
        return undefined;
      },
    },
  });
}

function updatePath(
  pattern: string,
  deps: GenerateRootPathDeps,
  traits: CorePathTraits,
  shape: Shape,
): PathDeclaration<unknown> {
  return defineCorePath(pattern, {
    fields: {
      key: field.string('One share of the unseal key, in hex or base64.', { secret: true }),
      nonce: field.string('The nonce of the attempt.', { default: '' }),
    },
    help: { synopsis: 'Submits a key share for root token generation.' },
    onSecondary: 'reject',
    onFullDisk: 'reserve',
    ...traits,
    update: {
      summary: 'Submit a key share',
      handler: (_: unknown, fields, context): MaybePromise<Response> => {
        const key = given(fields.key);
        if (key === undefined) throw badRequest('key is required');
        const by = participantOf(context);
        const give = async (): Promise<Response> => {
          const status = await withShare(key, context.request, (share) =>
            deps.generateRoot().give(fields.nonce, share, by),
          );
          return answer(shape, status, shape.afterShare);
        };
        // Once: a second run would find the attempt over, and a root token would live on that nobody has.
        return traits.whileSealed ? give() : { afterCommit: give };
      },
    },
  });
}

/** `sys/generate-recovery-token/…`, of a node in recovery mode. It has no transactions, so nothing is run twice. */
export function recoveryTokenPaths(deps: GenerateRootPathDeps): readonly PathDeclaration<unknown>[] {
  const open = { unauthenticated: true, whileSealed: true } as const;
  return [
    attemptPath('generate-recovery-token/attempt', deps, open, OLDER),
    updatePath('generate-recovery-token/update', deps, open, OLDER),
  ];
}

/** `sys/replication/dr/secondary/generate-operation-token/…`. */
export function operationTokenPaths(deps: GenerateRootPathDeps): readonly PathDeclaration<unknown>[] {
  const traits = {
    enabledByListener: 'unauthenticated-operation-token',
    neverWrapped: true,
    onSecondary: 'serve',
  } as const;
  const below = 'replication/dr/secondary/generate-operation-token';
  return [
    {
      ...attemptPath(`${below}/attempt`, deps, traits, OLDER),
      help: { synopsis: 'Starts, reads or cancels the generation of a DR operation token.' },
    },
    {
      ...updatePath(`${below}/update`, deps, traits, OLDER),
      help: { synopsis: "Submits one of the secondary's own key shares for a DR operation token." },
    },
  ];
}

/** `sys/generate-root/…`, the same as `sys/generate-root-token/…`, and `sys/decode-token`. */
export function generateRootPaths(deps: GenerateRootPathDeps): readonly PathDeclaration<unknown>[] {
  const sudo = { sudo: true } as const;
  const old = {
    enabledByListener: 'unauthenticated-generate-root',
    hidden: true,
    neverWrapped: true,
  } as const satisfies CorePathTraits;
  return [
    ...asSamePaths(
      attemptPath('generate-root-token/attempt', deps, sudo, NEWER),
      attemptPath('generate-root', deps, old, OLDER),
      attemptPath('generate-root/attempt', deps, old, OLDER),
    ),
    ...asSamePaths(
      updatePath('generate-root-token/update', deps, sudo, NEWER),
      updatePath('generate-root/update', deps, old, OLDER),
    ),
    defineCorePath('decode-token', {
      fields: {
        encoded_token: field.string('The encoded token.', { secret: true }),
        otp: field.string('The one-time password (OTP) that it was encoded with.', { secret: true }),
      },
      help: { synopsis: 'Decodes a generated root token with its OTP.' },
      unauthenticated: true,
      onSecondary: 'serve',
      update: {
        summary: 'Decode a token',
        runs: 'local',
        handler: (_: unknown, fields): Response => {
          const encoded = given(fields.encoded_token);
          const otp = given(fields.otp);
          if (encoded === undefined || otp === undefined) {
            throw badRequest("provided 'encoded_token' or 'otp' is empty");
          }
          return { data: { token: decodeToken(encoded, otp) } };
        },
      },
    }),
  ];
}

function asSamePaths(...paths: readonly PathDeclaration<unknown>[]): readonly PathDeclaration<unknown>[] {
  const otherPaths = samePaths(...paths.map(({ pattern }) => pattern));
  return paths.map((path) => ({ ...path, otherPaths }));
}
