import type { Access, CoreRequestContext, Subrequest, SubrequestTarget } from '@coffer/core-api';
import { mfaFor } from '@coffer/core-authorizer';
import { inParallel, loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { attempt } from '../attempt.ts';
import type { RemovalReport, RemovalRow } from './removal-schema.ts';

type Lists = Pick<RemovalReport, 'access' | 'services' | 'secrets' | 'remaining'>;

/** A row of the report, and how to end it. */
export interface Step {
  readonly list: keyof Lists;
  readonly type: string;
  readonly namespace: Pick<NamespaceRef, 'path'>;
  readonly name: string;
  /** Where names are not unique. It is not shown. */
  readonly id?: string;
  readonly detail?: string;
  readonly request?: SubrequestTarget & Pick<Access, 'data'>;
  /** A request of a later step, without which this one ends nothing. See `Removal.fail`. */
  readonly followUp?: Step['request'];
  /** Sends the request itself, where one is not enough. @throws RequestError */
  readonly run?: (subrequest: Subrequest) => Promise<void>;
  /** Reads the state afterwards. Without it, the request is one transaction, whose success is the evidence. */
  readonly hasEnded?: () => Promise<boolean>;
}

/** Runs or previews steps, each once, and keeps their results. One failure does not stop the rest. */
export class Removal {
  readonly lists: Record<keyof Lists, RemovalRow[]> = { access: [], services: [], secrets: [], remaining: [] };
  readonly #context: CoreRequestContext;
  readonly #includesServices: boolean;
  readonly #subrequest: Subrequest | undefined;
  readonly #seen = new Set<string>();
  readonly #rows = new Map<Step, RemovalRow>();

  /** @param subrequest left out in a preview */
  constructor(context: CoreRequestContext, includesServices: boolean, subrequest?: Subrequest) {
    this.#context = context;
    this.#includesServices = includesServices;
    this.#subrequest = subrequest;
  }

  get isPreview(): boolean {
    return this.#subrequest === undefined;
  }

  includes({ list }: Pick<Step, 'list'>): boolean {
    return list === 'access' || (list === 'services' && this.#includesServices);
  }

  /** Why the caller's policies would keep a step from running. */
  denialOf(step: Step): string | undefined {
    if (!this.includes(step)) return undefined;
    for (const request of [step.request, step.followUp]) {
      const access: Access | undefined = request && { operation: 'update', ...request };
      if (access && !mfaFor(this.#context, access))
        return `your policies do not allow ${access.operation} on ${access.namespace.path}${access.path}`;
    }
    return undefined;
  }

  /** Corrects the row of a step whose own request succeeded, and whose `followUp` did not. */
  fail(step: Step, error: string): void {
    const row = this.#rows.get(step);
    if (row?.status === 'removed') Object.assign(row, { status: 'failed', detail: this.denialOf(step) ?? error });
  }

  /** A passcode is valid once, so it is checked for all steps together. @throws RequestError before the first step */
  async stepUp(steps: readonly Step[]): Promise<void> {
    const required = steps.flatMap(({ list, request }) =>
      request && this.includes({ list }) ? (mfaFor(this.#context, { operation: 'update', ...request }) ?? []) : [],
    );
    if (this.isPreview || required.length === 0) return;
    const methods = new Map(required.map((method) => [JSON.stringify(method), method]));
    const validate = (): Promise<void> => this.#context.stepUp([...methods.values()]);
    // Later, the steps that need it fail with their own error, and the report is kept.
    await (this.lists.access.length === 0 ? validate() : attempt('validated', validate));
  }

  /** @returns how many new steps it ran */
  async run(steps: readonly Step[]): Promise<number> {
    const fresh = steps.filter(({ list, type, namespace, name, id = name }) => {
      const key = [list === 'remaining', type, namespace.path, id].join(' ');
      return !this.#seen.has(key) && this.#seen.add(key);
    });
    const errors = new Map<Step, string | undefined>();
    const subrequest = this.#subrequest;
    await inParallel(fresh, async (step) => {
      const { request } = step;
      if (!subrequest || !request || !this.includes(step)) return;
      const { error } = await attempt(
        'removed',
        () => step.run?.(subrequest) ?? subrequest(request, request.data ?? {}),
      );
      errors.set(step, error);
    });
    for (const step of fresh) {
      await loopShare();
      const { list, type, namespace, name } = step;
      const result = await this.#resultOf(step, errors.get(step));
      const row: RemovalRow = { type, namespace: namespace.path, name, ...result };
      this.lists[list].push(row);
      this.#rows.set(step, row);
    }
    return errors.size;
  }

  async #resultOf(step: Step, error: string | undefined): Promise<Pick<RemovalRow, 'status' | 'detail'>> {
    const { detail = '', hasEnded } = step;
    if (!this.includes(step)) return { status: 'remaining', detail };
    if (this.isPreview) return { status: 'pending', detail: [this.denialOf(step), detail].filter(Boolean).join('; ') };
    if (hasEnded ? await hasEnded() : error === undefined) return { status: 'removed', detail };
    return { status: 'failed', detail: this.denialOf(step) ?? error ?? 'it is still valid' };
  }
}
