import type { ListenerOpening, PathDeclaration, PathTraits } from '@coffer/sdk';

/** The traits of engines' paths, and those that only the core, its features and the node declare. */
export interface CorePathTraits extends PathTraits {
  /** Beside `unauthenticated`: who sends a token all the same is known by it as on any other path, or refused. */
  readonly optionalToken?: boolean;
  /** Served without a token by listeners whose settings open it; elsewhere it is a path like others. */
  readonly enabledByListener?: ListenerOpening;
  /**
   * Served to anybody, sealed or not, by listeners whose settings open it; elsewhere it is a path like others. Of
   * `sys/` alone.
   */
  readonly openedToAllBy?: ListenerOpening;
  /**
   * Served while the node is sealed or not initialised. Of `sys/` alone, as the next: a sealed node has no other
   * mounts.
   */
  readonly whileSealed?: boolean;
  /**
   * Brings the node to where it is while sealed: a sealed node answers 204 to whoever asks for it, and does nothing.
   */
  readonly noopWhileSealed?: boolean;
  /** PATCH takes any JSON, and not merge patches alone: the protocol of the path has a form of its own. */
  readonly anyPatch?: boolean;
  /**
   * The answer is given even if no audit device could record it, and only that is logged: without it something would be
   * lost for good, such as new key shares. The request was recorded before.
   */
  readonly answerDespiteAuditFailure?: boolean;
  /**
   * Served even if no audit device could record it, and only that is logged: it shows no secret, and helps to find or
   * end the very state in which none works.
   */
  readonly serveDespiteAuditFailure?: boolean;
  /** A token with a use limit does not spend a use here; the handler decides (unwrap). */
  readonly keepsUseCount?: boolean;
  /** Served in the root namespace only. Below `sys/` that is the default, and `false` opens a path to tenants. */
  readonly rootNamespaceOnly?: boolean;
  /**
   * What a replication secondary does with a request.
   *
   * - `serve`, `serve-reads`: serves it in the root namespace, also to a DR operation token: it is about the site.
   * - `reject`: never forwards it, as it would act on the primary's seal or disks. The default with `effect: 'site'`.
   * - `forward`: a DR secondary rejects it, and a performance secondary forwards what it cannot serve. The default.
   */
  readonly onSecondary?: 'serve' | 'serve-reads' | 'reject' | 'forward';
  /** Its updates wait for performance secondaries even if they are `ordinary`, as enabling an audit device must. */
  readonly awaitsServingSites?: boolean;
  /**
   * It is authorized and served in the namespace of the caller's token, or of what the request names: in the field
   * `token`, `accessor` or `lease_id`, or else in the path's parameter.
   */
  readonly namespaceOf?: 'caller' | 'token' | 'accessor' | 'lease';
  /**
   * A leaked token's requests, or only its reads, need no review in an incident report: they change nothing and return
   * no credential, or their effect ends with the tokens and leases.
   */
  readonly harmless?: true | 'reads';
  /**
   * Its handlers use the caller's rights on paths that the audit log does not name, so policy usage reports are
   * incomplete. `folders`: these include `list` on folders of secrets. `search`: they only filter a list of secrets, so
   * a proposal, which keeps `list`, is complete.
   */
  readonly checksOtherPaths?: true | 'folders' | 'search';
  /**
   * What its handlers require of a caller beyond the access decision, where no declaration can express it. Explanations
   * of the path are uncertain, and quote this after "the request also needs".
   */
  readonly alsoNeeds?: string;
}

/** Any path that the router serves. An engine's path is one without the core's traits. */
export interface CorePath<E = never> extends PathDeclaration<E>, CorePathTraits {}
