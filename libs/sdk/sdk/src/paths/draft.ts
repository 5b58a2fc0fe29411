import type { MaybePromise } from '@coffer/kernel';
import type { Caller, RequestContext } from '../context.ts';
import type { MountContext, SystemView } from '../engine.ts';
import type { Request } from '../request.ts';
import type { Response } from '../response.ts';

/** The part of an engine that a `DraftHandler` uses. */
export interface DraftEngine {
  readonly mount: Pick<MountContext, 'options' | 'events'> & { readonly system: Pick<SystemView, 'dataFormat'> };
}

/** The part of a `RequestContext` that a `DraftHandler` uses. */
export interface DraftContext extends Pick<RequestContext, 'view' | 'nowMs'> {
  readonly request: Pick<Request, 'data'>;
  readonly caller?: Pick<Caller, 'displayName' | 'entityId'> | undefined;
}

/** The handler of a `Draftable`. It is an ordinary handler with narrower arguments. */
export type DraftHandler<V> = (
  engine: DraftEngine,
  fields: V,
  context: DraftContext,
) => MaybePromise<Pick<Response, 'data' | 'warnings'> | undefined>;

/**
 * Accepted as `draft` of an operation, and ignored. The types of this file remain so that engines that declare a draft
 * still compile. New engines declare only a `handler`.
 */
export interface Draftable<V = never> {
  /** `import.meta.url` */
  readonly module: string;
  /** The keys below the mount that the handler may read. @param captures the parts of the path, by parameter name */
  readonly reads: (captures: Readonly<Record<string, string>>) => readonly string[];
  readonly handler: DraftHandler<V>;
}
