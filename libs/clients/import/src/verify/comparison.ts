import type { StepUpProblem } from './step-up-check.ts';

/** An object that is not the same in both servers. */
export interface Difference {
  /** Its API path, with its namespace. */
  readonly object: string;
  readonly kind: 'missing' | 'extra' | 'changed';
  /** Of `changed`: which fields. */
  readonly fields: readonly string[];
}

/** The objects of a mount, or of a group such as policies. */
export interface ComparedPart {
  readonly name: string;
  equal: number;
  different: number;
  failed: number;
  ignored: number;
}

/** What `compareServers` found. It has names, and no secret. */
export interface Comparison {
  readonly parts: readonly Readonly<ComparedPart>[];
  /** The first `LISTED_MAX`; `parts` counts all. */
  readonly differences: readonly Difference[];
  /** Objects that could not be read, or that there is no comparison for. The first `LISTED_MAX`. */
  readonly failures: readonly { readonly object: string; readonly reason: string }[];
  readonly step_up_mfa: readonly StepUpProblem[];
  /** What no server returns, by part. */
  readonly unreadable: readonly { readonly part: string; readonly what: string }[];
}

/** Bounds the memory, and the report. */
export const LISTED_MAX = 10_000;
