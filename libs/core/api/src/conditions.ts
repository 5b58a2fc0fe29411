import type { MaybePromise } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

/** One occurrence of a condition. It contains no secret, no secret's name and no text from another service. */
export interface Finding {
  /** One sentence that says what is wrong. */
  readonly message: string;
  /** Replaces the remedy of the type. */
  readonly remedy?: string | undefined;
  /**
   * The command that ends it. The first element is the program with its subcommand, and is printed as it is. The others
   * are quoted for the shell. A `coffer` command gets `-namespace`.
   */
  readonly command?: readonly [program: string, ...args: string[]] | undefined;
  /** Default: the root namespace. */
  readonly namespace?: NamespaceRef | undefined;
  /** The API path of the affected object in that namespace. A caller who is denied reading it sees no details. */
  readonly path?: string | undefined;
  /** Further objects that the message names. The same holds for them. */
  readonly otherPaths?: readonly string[];
  /** Only a caller who may list `path` sees the details. */
  readonly needsList?: true;
  /** Only a caller who may list this path sees the command, which names one of its entries. */
  readonly commandNeedsList?: string;
  /** The ID of the affected node, if another node reports it. */
  readonly node?: string | undefined;
  /** The start, if it is recorded. Default: when the reporting node first saw it. */
  readonly sinceMs?: number | undefined;
  /** It could not be determined whether the condition holds. `message` says why. */
  readonly isUnknown?: boolean | undefined;
}

export interface ConditionInfo {
  /** Never changes: alerts and scripts match on it. */
  readonly code: string;
  /** `advice` makes it a production check, which is evaluated only on request. */
  readonly severity: 'critical' | 'warning' | 'advice';
  /** Each node evaluates those of `node`, and the leader the others. A tenant sees only those of `namespace`. */
  readonly scope: 'node' | 'cluster' | 'namespace';
  /** Of a production check: what holds if it passes. Its messages change only with the facts, never with the time. */
  readonly title?: string;
  readonly effect: string;
  /** What to do, or to make sure of before running the command. */
  readonly remedy: string;
  /** A page below `docs/`, with an anchor. */
  readonly runbook: string;
}

/** Something that can be wrong with `S`. */
export interface ConditionType<S> extends ConditionInfo {
  /**
   * Unless it is advice, it runs every few seconds: it may read memory and a few records, but scan nothing and call no
   * other service. If it throws or is late, the condition is unknown.
   *
   * @param within findings outside of this namespace and its descendants are not needed
   */
  readonly detect: (subject: S, within: NamespaceRef) => MaybePromise<readonly Finding[]>;
  /** For a part's cluster-wide condition: whether it stops work in a namespace or below, whose tenant is then told. */
  readonly affects?: ((subject: S, within: NamespaceRef) => Promise<boolean>) | undefined;
}
