type Body = Readonly<Record<string, unknown>>;
type Data = Readonly<Record<string, unknown>>;

/** One request, which makes one thing here, whole or not at all. */
export interface Step {
  /**
   * What it makes, in the words of the report: `policies`. Those that follow each other under the same word are sent
   * beside each other.
   */
  readonly what: string;
  /** Below `/v1/`. As the body, it may be made when it is sent: what came before has ids by then (`Moved`). */
  readonly path: string | (() => string);
  readonly body: Body | (() => Body);
  /** Sent in place of these fields of `body`. They are not part of the journal's digest. */
  readonly overrides?: Body;
  /** A read does it. */
  readonly byReading?: true;
  /** It needs those before it under the same word: they are sent one after the other. */
  readonly inTurn?: true;
  /**
   * How to see that the thing is there; if left out, `path` can be read then. `twice`: the server sees it itself.
   * `never`: nothing shows it, so it is only made in a mount that is new, and refused in others.
   */
  readonly seen?: Sight | 'twice' | 'never';
  /** Why it must not be made, by what is there already. Asked when all those before it, under other words, are done. */
  readonly refusal?: () => string | undefined;
  /** Why Coffer cannot have it. Unlike a `Left`, it counts as a rejection. */
  readonly unsupported?: string;
  /** It writes the ACL policy of this name. */
  readonly policyName?: string;
  /** Without it, somebody could get more access than in the source: see `AccessGuard`. */
  readonly restricts?: true;
  /** It may grant access to an ancestor's tokens, which are imported already: any missing policy holds it back. */
  readonly needsAllPolicies?: boolean;
  /**
   * Identifies the object from one snapshot to the next, and names it in reports, so it holds no secret. Default:
   * `seen.path` or `path`, with the values of `seen.body`. Needed only where that is the same for several objects.
   */
  readonly id?: string;
  /**
   * How a catch-up deletes the object once the source no longer has it. The journal stores these requests, so they
   * hold no secret. Default: DELETE on `seen.path` or `path`; with `seen.body` or an `id`, there is no default.
   * Settings that cannot be deleted are reset here. `[]`: nothing is to be done.
   */
  readonly remove?: readonly Call[];
  /**
   * How a catch-up changes the object. Default: `remove`, then the step again, so that no old field survives.
   * `overwrite`: only the step again. Otherwise these requests in its place, which must also create a missing object.
   */
  readonly replace?: 'overwrite' | readonly Call[];
  /** IDs of the objects whose removal also deletes this one. It is written again whenever one of them is recreated. */
  readonly dependsOn?: readonly string[];
  /** When it expires, in RFC 3339. After that, its absence is not a change made in Coffer. */
  readonly expires?: string | undefined;
  /** Differs if the source deleted the object and created another in its place. The old one is then removed first. */
  readonly generation?: string;
  /** Unique names that it needs. Its `replace` takes them from the objects that have them. */
  readonly claims?: readonly Claim[];
  /** Sent if a new version is rejected, so that the old one no longer grants anything. */
  readonly ifRejected?: () => Call;
  /** Coffer would act on it in another system, as on a lease. During a hold, it needs a mount that is held. */
  readonly external?: true;
  /** The external plugin that serves it, as `type/name@version`. */
  readonly plugin?: string | undefined;
  /** The ID of a mount or connection that may have stayed behind. After the cut-over, it is imported with that. */
  readonly followsWith?: string | undefined;
}

/** Leaves stored fields out of a request: they are internal to the source, and Coffer would warn of them. */
export const omitting = (...fields: readonly string[]): Pick<Step, 'overrides'> => ({
  overrides: Object.fromEntries(fields.map((field) => [field, undefined])),
});

export interface Claim {
  /** `the alias "ann"`. */
  readonly what: string;
  /** Responds with the `id` of the object that has the name. */
  readonly lookup: Call;
  /** With that `id` appended, the step ID of that object. */
  readonly holder: string;
  /** Whether an object of Coffer's own that has the name is of no use without it. `-overwrite` then deletes it. */
  readonly isLeftover?: (holder: Data) => boolean;
}

/** A request below `/v1/`. The method defaults to POST. */
export interface Call {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: Body;
}

export interface Sight {
  readonly path?: string | (() => string);
  /** Asked by a write, with this. */
  readonly body?: Body;
  /** Judges the answer of what always answers. */
  readonly isThere?: (data: Data) => boolean;
  /**
   * A catch-up detects changes made in Coffer by a digest of this response. These fields (`a`, `a.b`) are left out of
   * it, because they change on their own. `all`: only the object's existence counts, which saves a request.
   */
  readonly ignore?: readonly string[] | 'all';
}

/** Settings count as there once one of them is not what it is at first: then they are newer than the source's. */
export const unlessSet: Pick<Sight, 'isThere'> = {
  isThere: (data) => Object.values(data).some((value) => !UNSET.includes(JSON.stringify(value))),
};
const UNSET: readonly (string | undefined)[] = ['0', 'false', '""', '"0s"', 'null', '[]', '{}'];

/** What cannot come along, or need not. */
export interface Left {
  /** In the words of the report: `leases`. */
  readonly left: string;
  /** The cause and its consequence for users. */
  readonly why: string;
  /** What the operator can do about it. */
  readonly remedy?: string;
  /** It has no use here. */
  readonly unneeded?: true;
  /** It is not known to stop anything that the source served, so it is only reported, and no cut-over waits. */
  readonly notice?: true;
  /** Replaces `left` in the status, which must not name secrets, nor list objects by the hundred. */
  readonly category?: string;
}

export type Found = Step | Left;
