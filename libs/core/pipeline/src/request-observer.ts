import type { MountEntry } from '@coffer/core-api';
import type { Operation, Request } from '@coffer/sdk';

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

/** Requests that were answered alike, and of which nobody heard singly: reads that are free, or drafted writes. */
export interface AnsweredAlike {
  /** Undefined where it is gone by now. */
  readonly mount: MountEntry | undefined;
  readonly operation: 'read' | 'update';
  readonly status: number;
  /** Reader threads have answered, and not the main one. */
  readonly byReaders: boolean;
  readonly times: number;
  /** Each, on average. */
  readonly tookMs: number;
}

/** Hears of what this node has answered. */
export interface RequestObserver {
  /** Whether it needs to hear of each request by itself: then none are `AnsweredAlike`. */
  readonly hearsEach: boolean;
  /** Right before the answer leaves. */
  answered(answered: AnsweredRequest): void;
  /** Within a second or so. */
  answeredAlike(requests: AnsweredAlike): void;
}
