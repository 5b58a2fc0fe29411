/* How the pipeline has requests counted. */
import type { MaybePromise } from '@coffer/kernel';
import type { LoginAuth, Operation, Request, Response } from '@coffer/sdk';
import type { Principal } from './authorization.ts';
import type { IndirectAccess } from './core-context.ts';
import type { Decision } from './decision.ts';
import type { LiveMount, Route } from './mount-table.ts';

/** What the pipeline knows of an authorized request. */
export interface UsedRequest {
  readonly request: Request;
  readonly operation: Operation;
  readonly route: Route | undefined;
  readonly fields: Readonly<Record<string, unknown>> | undefined;
  readonly principal: Principal | undefined;
  readonly decision: Decision | undefined;
  /** Set if a replication secondary has let it in as a request about the site. */
  readonly onSecondary?: object | undefined;
}

/** Counts requests in memory, on every node. A promise is returned only while the node starts or stops counting. */
export interface UsageRecorder {
  /** Before the request is served or held. @throws RequestError `sealed`, `standby` */
  authorized(request: UsedRequest): MaybePromise<void>;
  /**
   * After a handler has succeeded.
   *
   * @param response before it was wrapped
   * @throws RequestError `sealed` or `standby`, unless the request has written
   */
  served(request: UsedRequest, response: Response | undefined, hasWritten: boolean): MaybePromise<void>;
  /** What a request does at other paths than its own. */
  accessed(request: UsedRequest, accesses: readonly IndirectAccess[]): void;
  loggedIn(mount: LiveMount, login: LoginAuth): void;
}
