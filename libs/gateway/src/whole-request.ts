import type { Request } from '@coffer/sdk';

/**
 * A request that names every member. Those of clients and those of standbys name them in one order, so that all have
 * one form: V8 reads and copies those many times faster.
 */
export type WholeRequest = { readonly [Member in keyof Required<Request>]: Request[Member] };
