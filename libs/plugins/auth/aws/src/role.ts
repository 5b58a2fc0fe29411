import { collection } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

export const AUTH_TYPES = ['iam', 'ec2'] as const;
export type AuthType = (typeof AUTH_TYPES)[number];

/** What an instance must be: of each list that is not empty, one item. */
export interface InstanceBounds {
  /** Null until it is set, as Vault returns it. */
  readonly instanceIds: readonly string[] | null;
  readonly amiIds: readonly string[];
  readonly accountIds: readonly string[];
  readonly regions: readonly string[];
  readonly vpcIds: readonly string[];
  readonly subnetIds: readonly string[];
  /** ARNs; a `*` at the end stands for any text. */
  readonly profileArns: readonly string[];
  readonly roleArns: readonly string[];
}

/** A role: it says who may log in, and what the tokens get. Stored under the folded name. */
export interface Role {
  /** A UUID of its own: the name of the alias that all its logins share, unless `config/identity` says otherwise. */
  readonly id: string;
  /** `iam`: who signs a request. `ec2`: an instance that shows its identity document. */
  readonly authType: AuthType;
  readonly instance: InstanceBounds;
  /** ARNs; a `*` at the end stands for any text. */
  readonly principalArns: readonly string[];
  /** Ids of the principals whose ARNs are written in full, where `resolvesIds`. */
  readonly principalIds: readonly string[];
  /** Whether a principal that was deleted and made again is another one. */
  readonly resolvesIds: boolean;
  /** Region of the instance that a session is named for; '' where none is looked for. */
  readonly inferredRegion: string;
  /** Key of the tag that limits an instance further; '' for none. */
  readonly roleTag: string;
  /** Of an imported role: the HMAC key of the role tags that Vault issued. */
  readonly importedTagKey?: string;
  readonly allowsMigration: boolean;
  /** Whether an instance gets one token only. */
  readonly isOnce: boolean;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older: readonly string[];
}

export const roles = collection<Role>('role/');

/** What a role requires of an instance. */
export const instanceRulesOf = (role: Role): unknown => [role.instance, role.inferredRegion, role.roleTag];
