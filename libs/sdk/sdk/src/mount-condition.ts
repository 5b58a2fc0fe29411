/*
 * An engine's code is loaded when it is first mounted, but a node lists all conditions from its start. So a condition
 * has two parts: its description in `PluginInfo.conditions`, and its detector in `EngineType.conditions`.
 */
import type { ReadableView } from './storage-view.ts';

/** Describes something that can be wrong with a running mount. It raises an alert. */
export interface MountConditionInfo {
  /** Never changes: alerts and scripts match on it. */
  readonly code: string;
  readonly severity: 'critical' | 'warning';
  readonly effect: string;
  readonly remedy: string;
  /** A page below `docs/`, with an anchor. */
  readonly runbook: string;
}

/** Describes a production check, which runs only on request. */
export interface MountCheckInfo extends Omit<MountConditionInfo, 'severity'> {
  readonly severity: 'advice';
  /** What holds if the check passes. */
  readonly title: string;
}

/** One occurrence of a condition. It contains no secret, no secret's name and no text from another service. */
export interface MountFinding {
  /** The affected object, relative to the mount. A caller who is denied reading it sees no details. */
  readonly path: string;
  /** One sentence that says what is wrong. That of a check changes only with the facts, never with the time. */
  readonly message: string;
  /** The start in wall-clock milliseconds, if it is recorded. Default: when the node first saw it. */
  readonly sinceMs?: number;
}

export interface MountCondition<E> {
  readonly info: MountConditionInfo;
  /**
   * Runs every few seconds on the active node, for each mount that is loaded and available. It may read memory and a
   * few records, but calls no other service. If it throws or is late, the condition is unknown.
   */
  detect(engine: E): Promise<readonly MountFinding[]>;
}

export interface MountCheck {
  readonly info: MountCheckInfo;
  /** Gets only the mount's storage, so that a check loads no namespace. */
  inspect(view: ReadableView, nowMs: number): Promise<readonly MountFinding[]>;
}
