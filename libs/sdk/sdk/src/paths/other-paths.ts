/* How a route tells the access decision which other paths reach the same object. */
import type { Operation, Request } from '../request.ts';
import type { ReadableView } from '../storage-view.ts';

/** A request that reaches the same object as the one that is authorized. It needs no capability of its own. */
export interface OtherPath {
  /** Relative to the mount or, if it begins with a slash, to the namespace. */
  readonly path: string;
  /** Default: the operation of the request. */
  readonly operation?: Operation;
  /** The operations of the route that obey this path. Default: all. */
  readonly onlyFor?: readonly Operation[];
  /** Values that the request has in its URL, and this path takes as parameters. Rules that name them check them. */
  readonly parameters?: Request['data'];
  /** The parameters of the request that this path takes. Default: all. With none, no parameter is required either. */
  readonly onlyParameters?: readonly string[];
  /**
   * What the request obeys of this path's rules.
   *
   * - `narrower-rules`, the default: the restrictions of a rule that is more specific than the request's own.
   * - `conditions`: approval, MFA and CIDR blocks, unless a rule names the request's path exactly.
   * - `restrictions`: all restrictions, whichever rule grants the request. Only for routes that Vault does not have.
   */
  readonly obeys?: 'narrower-rules' | 'conditions' | 'restrictions';
}

/** What a route knows of a request without reading storage. */
export interface RoutedRequest {
  /** The parts of the path, by parameter name. */
  readonly captures: Readonly<Record<string, string>>;
  readonly operation: Operation;
  /** As it was sent: nothing is validated yet. */
  readonly data: Request['data'];
}

export type OtherPaths = (request: RoutedRequest) => readonly OtherPath[];

/** What a route may use to find the stored names of an object. A `RequestContext` is one. */
export interface PathLookup {
  readonly request: Pick<Request, 'namespace' | 'operation' | 'data'>;
  readonly view: ReadableView;
}

const PARAMETER = /:(\w+)[*+]?/g;

/**
 * Declares that patterns of one mount serve the same requests. The route's own pattern may be among them, so that all
 * of them can share one declaration. The route must have each parameter that they name.
 */
export function samePaths(...patterns: readonly string[]): OtherPaths {
  return ({ captures }) =>
    patterns.map((pattern) => ({ path: pattern.replaceAll(PARAMETER, (_, name: string) => captures[name] ?? '') }));
}

/** For a path that writes a whole object: the path that writes only some of its fields, if any of these is sent. */
export function fieldPath(path: string, fields: readonly string[], request: RoutedRequest): readonly OtherPath[] {
  const isWrite = request.operation === 'create' || request.operation === 'update';
  const isSent = fields.some((name) => Object.hasOwn(request.data, name));
  return isWrite && isSent ? [{ path, operation: 'update', onlyParameters: fields }] : [];
}
