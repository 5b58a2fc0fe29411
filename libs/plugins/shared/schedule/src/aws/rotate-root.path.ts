/* The rotation of a mount's own access key, for the `aws` auth method and secrets engine. */
import { deleteAccessKey, replaceOwnKey } from '@coffer/aws-client';
import type { AccessKey, BegunKey, IamAsker, UserKeys } from '@coffer/aws-client';
import type { MaybePromise, SerialQueue } from '@coffer/kernel';
import { badRequest, claimRotation, definePath, defineTask } from '@coffer/sdk';
import type {
  DefinedIntent,
  DefinedTask,
  MountContext,
  PathDeclaration,
  Response,
  Singleton,
  StorageView,
} from '@coffer/sdk';
import { keyDeletionGuard } from '../access-key-use.ts';
import type { FallbackCredentials } from '../fallback-credentials.ts';
import { RetiredAccessKeys } from '../retired-access-keys.ts';
import { defineRootRotation } from '../root-rotation.ts';
import type { RootRotation, RootSchedule, RotationContext } from '../root-rotation.ts';

type KeyConfig = AccessKey & RootSchedule;

interface KeyMount<C> {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<C>;
  /** A rotation would delete the key that another one is about to store, so they run one at a time. */
  readonly keyChanges: SerialQueue;
}

interface KeyRotationSpec<E, C> {
  /** The configuration that holds the key. Its storage key is also its API path. */
  readonly configs: Singleton<C>;
  /** Deletes a key that was created, but never stored. */
  readonly makingKey: DefinedIntent<E, BegunKey>;
  /** Returns IAM as the mount calls it with its own key. */
  readonly iamOf: (engine: E) => MaybePromise<IamAsker>;
  /** Vault's error for a mount without a key. */
  readonly missingKeyError: string;
  /** Runs in the transaction that stores the new key. */
  readonly onRotated?: (engine: E, view: StorageView, formerId: string, newId: string) => Promise<void>;
}

/** What the engine lists in its `paths` and `taskTypes`. */
export interface KeyRotation<E, C> {
  readonly rotateRootPath: PathDeclaration<E>;
  readonly rootRotation: RootRotation<E, C>;
  readonly removingFormerKey: DefinedTask<E>;
}

/** Declares `config/rotate-root`, the scheduled rotation, and the task that deletes the replaced key. */
export function defineKeyRotation<E extends KeyMount<C>, C extends KeyConfig>(
  spec: KeyRotationSpec<E, C>,
): KeyRotation<E, C> {
  const { configs } = spec;
  const removingFormerKey = defineKeyRemoval(spec);

  /** Returns the ID of the new key. */
  const rotate = (engine: E, { outside }: RotationContext, warn?: (text: string) => void): Promise<string> =>
    outside(spec.makingKey, (begin, signal) =>
      engine.keyChanges.take(() => replaceKey(spec, engine, removingFormerKey, { begin, signal, warn })),
    );

  const rootRotation = defineRootRotation({
    key: configs.key,
    configOf: async (view) => configs.get(view),
    credential: 'access_key and secret_key',
    hasCredential: ({ accessKey, secretKey }) => accessKey !== '' && secretKey !== '',
    rotate: async (engine: E, context) => void (await rotate(engine, context)),
  });

  const rotateRootPath = definePath('config/rotate-root', {
    fields: {},
    help: { synopsis: 'Rotates the access key of the mount. The new secret key cannot be read.' },
    effect: 'irreversible',
    update: {
      summary: 'Rotate the access key',
      handler: async (engine: E, _fields, context): Promise<Response> => {
        await claimRotation(context, configs.key);
        return { data: { access_key: await rotate(engine, context, context.warn) } };
      },
    },
  });

  return { rotateRootPath, rootRotation, removingFormerKey };
}

/** The former key is deleted with the new one, which AWS may take a while to know. The task's name is `ID/USER`. */
function defineKeyRemoval<E extends KeyMount<C>, C extends KeyConfig>(spec: KeyRotationSpec<E, C>): DefinedTask<E> {
  return defineTask('former-key', {
    work: 'maintenance',
    run: async (engine: E, name: string, { signal }) => {
      const [formerId = '', username = ''] = name.split('/');
      await engine.mount.system.replicated?.();
      const config = await spec.configs.get(engine.mount.view);
      // An operator may have configured it again meanwhile.
      if (config?.accessKey === formerId) return;
      await deleteAccessKey(await spec.iamOf(engine), username, formerId, signal);
    },
  });
}

interface Attempt {
  /** Records `makingKey`, before the key is created. */
  readonly begin: (begun: BegunKey) => Promise<void>;
  readonly signal: AbortSignal;
  /** Absent in a scheduled rotation, whose warnings are only logged. */
  readonly warn: ((text: string) => void) | undefined;
}

/** Creates a key, stores it once it works, and schedules the deletion of the former one. @throws RequestError */
async function replaceKey<E extends KeyMount<C>, C extends KeyConfig>(
  spec: KeyRotationSpec<E, C>,
  engine: E,
  removingFormerKey: DefinedTask<E>,
  { begin, signal, warn }: Attempt,
): Promise<string> {
  const { configs } = spec;
  const { mount } = engine;
  await engine.fallbacks.restore();
  const formerId = (await configs.get(mount.view))?.accessKey;
  if (!formerId) throw badRequest(spec.missingKeyError);

  const keys: UserKeys = {
    kept: formerId,
    isReplaced: ({ AccessKeyId: id = '' }) =>
      mount.transact((view) => new RetiredAccessKeys(mount, view).isReplacedBy(id, formerId)),
    guardDeletion: keyDeletionGuard(mount, configs.key),
  };
  const report = (text: string): void => {
    mount.log.warn(text);
    warn?.(text);
  };
  const { username, key } = await replaceOwnKey(await spec.iamOf(engine), keys, begin, signal, report);

  await mount.transact(async (view) => {
    const config = await configs.get(view);
    if (config?.accessKey !== formerId)
      throw badRequest(`access_key in ${configs.key} was changed during the rotation, and that value is kept`);
    configs.put(view, { ...config, ...key });
    await new RetiredAccessKeys(mount, view).add(config, key);
    await spec.onRotated?.(engine, view, formerId, key.accessKey);
    await removingFormerKey.at(mount, view, `${formerId}/${username}`, mount.clock.nowMs());
  });
  return key.accessKey;
}
