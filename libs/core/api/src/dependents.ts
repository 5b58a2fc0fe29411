/* What depends on the target of a destructive operation. Operations declare targets, and parts name dependents. */
import { schema } from '@coffer/sdk';
import type { Infer, LoginGrant, NamespaceRef, Removal, Request } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import type { CoreRequestContext } from './core-context.ts';
import type { LiveMount, MountEntry, Route } from './mount-table.ts';

/** What an operation deletes, moves or replaces. */
export type RemovalTarget = { readonly namespace: NamespaceRef } & (
  | { readonly kind: 'namespace' }
  | { readonly kind: 'policy'; readonly name: string }
  /** Without `id`, it only loses its name. */
  | { readonly kind: 'group'; readonly name: string; readonly id?: string }
  | { readonly kind: 'mount'; readonly entry: MountEntry; readonly movesTo?: NamespaceRef }
  /** `path` is that of the request, within the namespace. */
  | ({
      readonly kind: 'objects';
      readonly mount: LiveMount;
      readonly path?: string;
      /** The user, role or group of an auth method that is deleted. */
      readonly grant?: LoginGrant;
    } & Removal)
  /** Those of a sync destination, or only that of one secret. */
  | {
      readonly kind: 'associations';
      readonly destination: string;
      readonly source?: string;
      readonly keepsCopies: boolean;
    }
);

/** The result of `removes` on the core's own routes, whose targets lie outside of their mount. */
export interface CoreRemoval extends Removal {
  readonly targets: readonly RemovalTarget[];
}

const DEPENDENTS = {
  type: schema.enum('What they are.', [
    'synced-copy',
    'secret-rotation',
    'lease',
    'pending-request',
    'role',
    'issuer',
    'alias',
    'mount',
    'policy',
    'policy-holder',
    'reader',
  ]),
  effect: schema.enum('What becomes of them.', ['deleted', 'replaced', 'moved', 'left', 'broken']),
  count: schema.int('How many of them the caller may see.'),
  names: schema.strings('Up to 100 of their names. Leases are named by their prefixes.'),
  hidden: schema.bool('Whether there are some that the caller may not see.'),
  message: schema.string('The same in one sentence.'),
};

/** As responses show it. */
export const DEPENDENTS_REPORT = {
  dependents: schema.array('What depends on the target, by type and effect.', DEPENDENTS),
  dependents_unknown: schema.string('Why there may be more dependents. Empty if the search was complete.'),
};

export type DependentsReport = Infer<typeof DEPENDENTS_REPORT>;

/** What an operation does to one type of dependent. */
export interface Consequence extends Pick<Infer<typeof DEPENDENTS>, 'type' | 'effect'> {
  /** Begins the message: `revokes leases`. Callers who may not see the dependents get it too. */
  readonly text: string;
  /** Ends the message, for the same callers. */
  readonly remedy?: string | undefined;
}

export interface Dependent {
  readonly consequence: Consequence;
  readonly name: string;
  /** How many the name stands for. Default: 1. With 0, they cannot be counted, and the name is ignored. */
  readonly count?: number;
  /** Why there may be more. */
  readonly unknown?: string | undefined;
  /** Where it is, if not in the namespace of the target. */
  readonly namespace?: NamespaceRef;
  /** Whether the route that lists it would show it to the caller. */
  readonly isVisible: boolean;
}

/** The caller whose policies decide what is visible. A handler's context is one. */
export interface DependentsCaller extends Pick<CoreRequestContext, 'principal' | 'decision' | 'verifiedMfa'> {
  /** Of the held request that is reviewed or run, which does not depend on itself. */
  readonly heldAccessor?: string | undefined;
}

export interface DependentsSearch {
  readonly target: RemovalTarget;
  readonly caller: DependentsCaller;
  /** For a dry run or a review: the request does not run. */
  readonly isPreview?: boolean;
  /** Outside of any transaction, which would conflict with each change of a dependent. */
  readonly reader: Pick<ParsingBackend, 'get' | 'getParsed' | 'keys' | 'list'>;
}

/** A part's `dependents`. It only reads, and runs on any node. A string says why there may be more. */
export type DependentFinder = (search: DependentsSearch) => AsyncIterable<Dependent | string>;

/** Asks all parts. A search that fails is reported as incomplete: it must not prevent the operation. */
export interface Dependents {
  find(targets: readonly RemovalTarget[], caller: DependentsCaller, isPreview?: boolean): Promise<DependentsReport>;
  /** @returns undefined if the route does not declare what it removes */
  ofRequest(
    route: Route,
    request: Pick<Request, 'namespace' | 'operation' | 'data'>,
    caller: DependentsCaller,
    isPreview: boolean,
  ): Promise<DependentsReport | undefined>;
  /** A report as the warnings of a response. */
  warningsOf(report: DependentsReport): readonly string[];
}
