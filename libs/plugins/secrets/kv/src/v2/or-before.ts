import type { RequestContext } from '@coffer/sdk';

/** Whether a field was sent as null: it goes back to its default then. */
export const isNull = (context: RequestContext, name: string): boolean =>
  Object.hasOwn(context.request.data, name) && context.request.data[name] === null;

/** A setting after a write: what was sent, its default where null was sent, and as it was where nothing was. */
export const orBefore = <T>(context: RequestContext, name: string, sent: T | undefined, before: T, byDefault: T): T =>
  isNull(context, name) ? byDefault : (sent ?? before);
