import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { PartContext } from '@coffer/core-api';
import { Semaphore } from '@coffer/kernel';
import { NEVER_ABORTED, ROOT_NAMESPACE, RequestError, overloaded } from '@coffer/sdk';
import type { LoginPermit, ReadableView } from '@coffer/sdk';
import { readRegistry, rejectedPins, writeRegistry } from './records.ts';

const CALL = 'managed-key-login';
/** Longer than a login may take: the permit of a node that died ends then. */
const PERMIT_MS = 15_000;
/** Shorter than a standby waits for the response, so that no permit goes to one that has left. */
const WAIT_MS = 8000;
const REJECTIONS_MAX = 256;

interface Message {
  readonly id: string;
  readonly credential: string;
  /** A call has no result, so each `if-…` fails unless it holds. The outcomes release the permit. */
  readonly step: 'if-active' | 'acquire' | 'if-allowed' | 'if-rejected' | Parameters<LoginPermit['release']>[0];
}

const rejectionsIn = async (view: ReadableView): Promise<readonly string[]> => (await rejectedPins.get(view)) ?? [];

/** Lets one node at a time try a PIN, and stores a rejection before the next one may. */
export class LoginCoordinator {
  readonly #context: PartContext;
  readonly #logins: Semaphore;
  /** On the active node: releases each permit. */
  readonly #held = new Map<string, () => void>();

  constructor(context: PartContext) {
    this.#context = context;
    this.#logins = new Semaphore({ clock: context.clock, error: overloaded('another login to the HSM is pending') });
    context.activeNode.serve(CALL, (message) => this.#serve(parseFrozen(message) as Message));
  }

  /** See `SigningHost.acquireLogin`. @throws Error if the active node grants no permit */
  async acquire(credential: string, signal: AbortSignal): Promise<LoginPermit> {
    const { activeNode, random, log } = this.#context;
    const id = random.uuid();
    const ask = (step: Message['step']): Promise<boolean> =>
      activeNode.ask(CALL, NEVER_ABORTED, encodeJson({ id, credential, step } satisfies Message)).then(
        () => true,
        (error: unknown) => {
          if (!step.startsWith('if-')) log.warn('failed to coordinate an HSM login', { step, error });
          return false;
        },
      );
    if (!(await ask('if-active')))
      return { pin: (await this.#isRejected(credential)) ? 'rejected' : 'unknown', release: async () => false };
    if (await ask('acquire')) {
      for (const pin of ['allowed', 'rejected'] as const)
        if (!signal.aborted && (await ask(`if-${pin}`))) return { pin, release: ask };
      await ask('unknown');
    }
    throw new Error('the active node did not permit a login to the HSM in time');
  }

  async #isRejected(credential: string): Promise<boolean> {
    return (await rejectionsIn(readRegistry(this.#context.barrier, ROOT_NAMESPACE))).includes(credential);
  }

  async #serve({ id, credential, step }: Message): Promise<void> {
    const { clock, isActive } = this.#context;
    if (!isActive()) throw new RequestError('standby');
    if (step === 'if-active') return;
    if (step === 'if-allowed' || step === 'if-rejected') {
      const holds = this.#held.has(id) && (await this.#isRejected(credential)) === (step === 'if-rejected');
      if (!holds) throw new RequestError('precondition-failed');
    } else if (step === 'acquire') {
      const release = await this.#logins.acquire(undefined, { key: credential, waitMsMax: WAIT_MS });
      const cancel = clock.after(PERMIT_MS, () => this.#held.get(id)?.());
      this.#held.set(id, () => {
        this.#held.delete(id);
        cancel();
        release();
      });
    } else {
      if (step !== 'unknown') await this.#store(credential, step === 'rejected');
      this.#held.get(id)?.();
    }
  }

  async #store(credential: string, isRejected: boolean): Promise<void> {
    if ((await this.#isRejected(credential)) === isRejected) return;
    await this.#context.transactor.run(async (tx) => {
      const view = writeRegistry(tx, ROOT_NAMESPACE);
      const others = (await rejectionsIn(view)).filter((one) => one !== credential);
      rejectedPins.put(view, isRejected ? [...others, credential].slice(-REJECTIONS_MAX) : others);
    });
  }
}
