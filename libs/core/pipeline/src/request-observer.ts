import type { MountEntry } from '@coffer/core-api';
import type { Operation, Request } from '@coffer/sdk';

/** A node that forwards a request names its own span in this header. The client's `traceparent` is not changed. */
export const FORWARD_SPAN_HEADER = 'x-coffer-forward-span';

/** A request, and what became of it. */
export interface AnsweredRequest {
  /** As it came. */
  readonly request: Request;
  readonly operation: Operation;
  /** That serves it; undefined where there is none. */
  readonly mount: MountEntry | undefined;
  /** Of its path, as the mount declares it: it names fields and holds no value. */
  readonly pattern: string | undefined;
  readonly isLogin: boolean;
  readonly status: number;
  readonly tookMs: number;
}

/** Hears of what this node has answered. */
export interface RequestObserver {
  /** Calls `serve` once, and returns its result. `answered` is called within it. */
  around<T>(request: Request, serve: () => Promise<T>): Promise<T>;
  /** Right before the answer leaves. */
  answered(answered: AnsweredRequest): void;
}
