import { hash } from 'node:crypto';
import type { HeldRequest, TargetState } from '@coffer/core-api';
import { TOKEN_KEYS, entryRevision, isRecordOf } from '@coffer/core-records';
import { assert } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { RunningTransaction } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';
import type { ServingRun } from '../run.ts';
import { isRead } from '../runs-where.ts';
import { excessOf, previewToken } from './approved-token.ts';
import { plainReader, rehearseRead } from './rehearsed-read.ts';

const DEPENDENCY =
  'the request is out of date: something that it depends on has changed since this request was made, so it did not ' +
  'run: request approval again';
const CONFLICT =
  'the request is out of date: the object has changed since this request was made, so nothing was written: ' +
  'request approval again';
const REPLACED = 'the mount was replaced since this request was made, so it did not run: request approval again';
const UNBOUND =
  'Coffer could not check whether the policies or roles behind this request have changed: it does not record them.';
const UNCHECKED =
  'Coffer could not check whether this request overwrote changes that were made while it waited for approval.';

/** An approved request would no longer do what was approved. */
export class OutdatedError extends RequestError {
  readonly reason: string;

  constructor(reason: string, cause?: RequestError) {
    super('bad-request', [...(cause?.clientTexts ?? []), reason], { detail: cause?.detail });
    this.reason = reason;
  }
}

const isWrite = ({ operation, declared, path }: ServingRun): boolean =>
  !isRead(operation) && declared.runs !== 'any' && path.target !== false;

/** See `PathSpec.target`. */
const readerOf = (run: ServingRun) =>
  run.route.mount.entry.external ? undefined : run.path.target || run.path.exists || plainReader(run);

/** The state of the object that a write would change; undefined if it is not known. Has no effects. */
export async function targetState(run: ServingRun, tx: Transaction): Promise<TargetState | undefined> {
  const read = isWrite(run) ? readerOf(run) : undefined;
  if (!read) return undefined;
  assert(tx instanceof RunningTransaction, 'a transaction records its reads');
  const start = tx.keysRead.length;
  const found = await rehearseRead(run, tx, read);
  if (tx.keysRead.length === start) {
    if (found instanceof RequestError && found.status === 403) return undefined;
    const result = JSON.stringify([found instanceof RequestError ? found.code : found]);
    return { result: hash('sha256', result, 'base64url'), entries: {} };
  }
  const entries: Record<string, string> = {};
  for (const key of new Set(tx.keysRead.slice(start))) entries[key] = await entryRevision(tx, key);
  return { entries };
}

/** A moved folder has thousands of entries. Lists check this many, and running checks the digest of all. */
const STORED_DEPENDENCIES_MAX = 200;
/** These fields exclude policies, match them by a pattern, or search by one. */
const GRANTS_NO_POLICY = /^disallowed_|_glob$|^policy$/;

const sentPolicies = ({ path, fields }: ServingRun): readonly string[] =>
  Object.entries(path.fields)
    .filter(([name, { spelling }]) => spelling === 'policy-name' && !GRANTS_NO_POLICY.test(name))
    .flatMap(([name]) => (fields[name] ?? []) as string | string[]);

/** See `PathSpec.dependsOn`. A write also depends on the policies that its fields grant. Has no effects. */
export async function dependencyState(run: ServingRun, tx: Transaction): Promise<TargetState | undefined> {
  const { path, request, route, services } = run;
  if (!isWrite(run) || route.mount.entry.external) return undefined;
  assert(tx instanceof RunningTransaction, 'a transaction records its reads');
  const start = tx.keysRead.length;
  const found = path.dependsOn && (await rehearseRead(run, tx, path.dependsOn));
  const policies = [...sentPolicies(run), ...(Array.isArray(found) ? (found as string[]) : [])];
  const keys = new Set([
    // The requester may renew its token, or collect with another one.
    ...tx.keysRead.slice(start).filter((key) => !isRecordOf(key, TOKEN_KEYS)),
    ...(request.operation === 'delete' ? [] : policies).map((name) =>
      services.policies.revisionKey(request.namespace, name),
    ),
  ]);
  if (keys.size === 0 && !path.dependsOn) return undefined;
  const entries = await Array.fromAsync([...keys].sort(), async (key) => [key, await entryRevision(tx, key)] as const);
  const result = hash('sha256', JSON.stringify([entries, typeof found === 'string' && found]), 'base64url');
  return { result, entries: Object.fromEntries(entries.slice(0, STORED_DEPENDENCIES_MAX)) };
}

/**
 * Check-and-set for a write that a control group has released. Both steps run in the transaction that writes: the
 * request's own, or the first that its handler starts. They throw RequestError `bad-request` if the object has changed.
 */
export class HeldWrite {
  readonly #run: ServingRun;
  readonly #held: TargetState | undefined;
  #current: TargetState | undefined;
  #isReading = false;
  #isUnchecked: boolean;
  #isUnbound = false;

  private constructor(run: ServingRun, held: TargetState | undefined) {
    this.#run = run;
    this.#held = held;
    this.#isUnchecked = !held && Boolean(run.route.mount.entry.external ?? readerOf(run));
  }

  /** @throws OutdatedError for any request whose path now leads to another mount */
  static of(run: ServingRun, { target, mountUuid }: HeldRequest): HeldWrite | undefined {
    if (mountUuid !== undefined && mountUuid !== run.route.mount.entry.uuid) throw new OutdatedError(REPLACED);
    return isWrite(run) ? new HeldWrite(run, target) : undefined;
  }

  get warnings(): readonly string[] {
    return [...(this.#isUnchecked ? [UNCHECKED] : []), ...(this.#isUnbound ? [UNBOUND] : [])];
  }

  async beforeWrite(tx: Transaction): Promise<void> {
    // The read may start a transaction of its own.
    if (this.#isReading) return;
    this.#isReading = true;
    await this.#compare(tx).finally(() => (this.#isReading = false));
  }

  async #compare(tx: Transaction): Promise<void> {
    if (this.#held) {
      this.#current = await targetState(this.#run, tx);
      if (!this.#current || this.#current.result !== this.#held.result) throw new OutdatedError(CONFLICT);
    }
    const dependencies = this.#run.held?.dependencies;
    const current = await dependencyState(this.#run, tx);
    this.#isUnbound = !dependencies && current !== undefined;
    if (dependencies && dependencies.result !== current?.result) throw new OutdatedError(DEPENDENCY);
    await this.#compareToken(tx);
  }

  /** A token also depends on the mount's TTLs, its entity and the token that collects it. */
  async #compareToken(tx: Transaction): Promise<void> {
    const approved = this.#run.held?.token;
    if (approved === undefined) return;
    const current = await previewToken(this.#run, tx);
    // Without a token, the handler fails with the reason.
    if (!current) return;
    if (approved === null) throw new OutdatedError(DEPENDENCY);
    const field = excessOf(current, approved);
    if (field !== undefined)
      throw new OutdatedError(
        `the request is out of date: the token would exceed the approved one in ${field}: request approval again`,
      );
  }

  /** A handler may fail first, such as on `cas`, because the secret has changed. Clients still get its message. */
  explain(error: unknown): unknown {
    if (!(error instanceof RequestError) || error instanceof OutdatedError) return error;
    return [400, 404].includes(error.status) && this.#hasSecretChanged() ? new OutdatedError(CONFLICT, error) : error;
  }

  /** The target of a path with a preview is its secret alone, so a change counts even if nothing is left to write. */
  #hasSecretChanged(): boolean {
    const [held, current] = [this.#held?.entries, this.#current?.entries];
    if (!this.#run.path.preview || !held || !current) return false;
    return Object.keys({ ...held, ...current }).some((key) => held[key] !== current[key]);
  }

  async afterWrite(tx: Transaction): Promise<void> {
    if (this.#hasSecretChanged()) throw new OutdatedError(CONFLICT);
    if (!tx.dirty) return;
    assert(tx instanceof RunningTransaction, 'a transaction records its writes');
    const [held, current] = [this.#held?.entries ?? {}, this.#current?.entries ?? {}];
    const read = Object.keys({ ...held, ...current });
    const written = new Set(tx.ops().map(({ key }) => key));
    // A read may also consult other objects, such as the mount's settings.
    const own = read.filter((key) => written.has(key));
    if ((own.length > 0 ? own : read).some((key) => held[key] !== current[key])) throw new OutdatedError(CONFLICT);
    if (own.length > 0) return;
    const { operation, data } = this.#run.request;
    // A request without data, such as a rotation, has no old value to put back.
    const mayBeStale = this.#held?.result === undefined && (operation === 'delete' || Object.keys(data).length > 0);
    for (const { kind, key } of tx.ops()) {
      // This read also makes the transaction run again if the key changes before it commits.
      const isStored = (await tx.storedSize(key)) !== undefined;
      if (isStored && mayBeStale && (kind === 'put' || operation === 'delete')) this.#isUnchecked = true;
    }
  }
}
