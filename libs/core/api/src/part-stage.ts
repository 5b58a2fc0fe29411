import type { MaybePromise } from '@coffer/kernel';
import type { Request, RequestError } from '@coffer/sdk';
import type { Route } from './mount-table.ts';

/** Stages of a request's way that parts fill; docs/internals/lifecycle.md says where they stand. */
export type PartStageName = 'rate-limit';

/** A request as a part sees it: its way is known, its client is not yet. */
export interface RoutedRequest {
  readonly request: Request;
  /** Undefined where nothing is mounted. */
  readonly route?: Route | undefined;
}

/** What a part says to a request. */
export interface PartVerdict {
  /** Beside those of the answer, whoever gives it. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly refusal?: RequestError;
  /** The audit devices hear of the refusal. */
  readonly recorded?: boolean;
  /** Hears that the client is told so. */
  readonly told?: () => void;
}

/** What a part does at its stage. Undefined: it has nothing to say, and the request goes on. */
export type PartStage<S> = (service: S, asked: RoutedRequest) => MaybePromise<PartVerdict | undefined>;

/** The stages that the parts of an unsealed node fill. */
export type PartStages = {
  readonly [N in PartStageName]?: (asked: RoutedRequest) => MaybePromise<PartVerdict | undefined>;
};
