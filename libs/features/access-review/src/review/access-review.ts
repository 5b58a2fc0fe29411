import { EXPENSIVE_WAITING } from '@coffer/core-api';
import type { CoreRequestContext } from '@coffer/core-api';
import { Semaphore } from '@coffer/kernel';
import { overloaded } from '@coffer/sdk';
import { ReportBuilder } from './report-builder.ts';
import type { ReportOptions, ReviewDeps } from './report-builder.ts';
import { simulate } from './simulation.ts';

/** Runs reports, one at a time for each tenant: each reads all users, entities and tokens of a namespace. */
export class AccessReview {
  readonly #deps: ReviewDeps;
  readonly #semaphore: Semaphore;

  constructor(deps: ReviewDeps) {
    const error = overloaded('another access review is in progress; try again');
    this.#deps = deps;
    this.#semaphore = new Semaphore({ ...EXPENSIVE_WAITING, clock: deps.clock, error });
  }

  /** It may take long, so authorize the request again afterwards. @param path the one that the caller asks about */
  run<T>(
    caller: CoreRequestContext,
    { path, ...options }: ReportOptions & { readonly path: string },
    make: (report: ReportBuilder) => Promise<T>,
  ): Promise<T> {
    const [tenant = ''] = caller.request.namespace.path.split('/');
    const work = (): Promise<T> =>
      simulate(this.#deps, path, (simulation) => make(new ReportBuilder(this.#deps, simulation, caller, options)));
    return this.#semaphore.run(caller.request, work, { key: tenant, group: tenant });
  }
}
