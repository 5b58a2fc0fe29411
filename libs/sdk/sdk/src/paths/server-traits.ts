import type { JsonObject } from '../request.ts';
import type { SinceFormat } from './since-format.ts';

/** Traits of built-in engines' paths. An external plugin cannot declare them. */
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
   * The stored objects of the same mount whose limits all hold for its requests, such as `roles/:role` for
   * `issue/:role`. A parameter that repeats such a limit causes a warning instead of an error.
   */
  readonly limitedBy?: readonly string[];
  /**
   * Its writes may add a little to a nearly full disk. `reserve`: within the client's allowance, for a step of a login
   * or an operator's remedy. `renewal`: without an allowance, since repeating it adds nothing.
   */
  readonly onFullDisk?: 'reserve' | 'renewal';
}
