import type { TokenEntry } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { Requester } from '@coffer/core-authorizer';
import type { NamespaceRef } from '@coffer/sdk';
import type { ClientFields } from './review-schema.ts';

/** One way to authenticate, with the token that it has or would get. */
export interface Client {
  readonly type: ClientFields['type'];
  readonly name: string;
  readonly login?: string;
  /** Of its stored entity, after merges. */
  readonly entityId?: string;
  /** The namespace of its entity, if that is an ancestor of its token's. */
  readonly home?: NamespaceRef | undefined;
  readonly token: TokenEntry;
  /** The API paths of the objects that it stands for. */
  readonly objects: readonly string[];
  /** Its valid service tokens. */
  readonly tokens: Pick<TokenEntry, 'saltedId' | 'expiresMs'>[];
  /** The name of the user or role that issued its tokens. */
  readonly origin?: string | undefined;
  /** What it takes to get the token, if that is not certain. */
  readonly precondition?: string;
  readonly unknown?: string | undefined;
  /** The roles and groups of its auth method. Only the provider knows which of them apply to it. */
  readonly sharedLogins?: readonly { readonly client: Client }[];
  /** Other token policies that it can get. Each list is reported only where it adds a capability. */
  readonly alternatives?: readonly (readonly string[])[];
}

/** Whether the caller's restrictions let a report show what a read of this path, or a list of this folder, shows. */
export const mayShow = (caller: Requester, namespace: NamespaceRef, path: string): boolean =>
  permits(caller, { namespace, path, operation: path.endsWith('/') ? 'list' : 'read', only: 'restrictions' });

export const identityPaths = (type: 'entity' | 'group', { id, name }: Record<'id' | 'name', string>): string[] => [
  `identity/${type}/id/${id}`,
  `identity/${type}/name/${name}`,
];
