import type { JsonObject } from '../request.ts';
import type { SinceFormat } from './since-format.ts';

/** Traits of the server's own paths. An external plugin cannot declare them. */
export interface ServerTraits {
  /**
   * The data format that added the path. It applies to deletes only where the path has no other write: removing what
   * could not be stored is safe.
   */
  readonly sinceFormat?: SinceFormat;
  /**
   * For a protocol with one URL for all its operations: a read is `unauthenticated` if its query parameter `operation`
   * is one of these.
   */
  readonly publicOperations?: readonly string[];
  /** Parameters that clients of the path's protocol send routinely. Ignoring them causes no warning. */
  readonly protocolParameters?: RegExp;
  /**
   * The names in a request that look like protections, but that a widely used client sends although they have no
   * effect. They cause a warning instead of an error.
   */
  readonly toleratedParameters?: (data: JsonObject) => readonly string[];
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
   * Its writes may add a little to a nearly full disk. `reserve`: within the client's allowance, for a step of a login
   * or an operator's remedy. `renewal`: without an allowance, since repeating it adds nothing.
   */
  readonly onFullDisk?: 'reserve' | 'renewal';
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
