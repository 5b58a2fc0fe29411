import type { RequestError } from './errors.ts';
import type { TokenParameters } from './fields/token-parameters.ts';

/** The person or machine that logged in, as the auth method names it. */
export interface AliasClaim {
  readonly name: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

/** What a login answers. Token store, identity and leases make the token of it, in the login's own batch. */
export interface LoginAuth {
  /** Appended to the mount's path for `display_name`: `ann` → `userpass-ann`. */
  readonly displayName: string;
  /** The client's verified name, where `displayName` does not say it: `worker` in `worker (AppRole)`. */
  readonly subject?: string;
  readonly policies: readonly string[];
  /** What the auth method itself knows of the login, for the token; for the alias that is `alias.metadata`. */
  readonly metadata: Readonly<Record<string, string>>;
  /**
   * What somebody chose to say of it, such as the issuer of a secret id. Token and alias get it, too, but no name that
   * the auth method uses in either: policies grant by these.
   */
  readonly chosenMetadata?: Readonly<Record<string, string>>;
  readonly alias?: AliasClaim;
  /**
   * Groups of the entity, as the source of the login (a directory, a token's claims) names them. Identity's external
   * groups with an alias of such a name on this mount get it as a member, and those of other names lose it. Methods
   * without groups leave it out.
   */
  readonly groupAliases?: readonly string[];
  /**
   * The role, where `AuthMethodType.loginRole` cannot tell it for every login: it may follow from the credentials. Its
   * quotas hold.
   */
  readonly role?: string;
  /** All `token_*` fields of the role or user. */
  readonly parameters: TokenParameters;
  readonly renewable: boolean;
  /**
   * Kept with the token's lease and given back to `renewLogin`; never shown. Name the login's role in `role`, or its
   * user in `username`: deleting that role or user then ends the token.
   */
  readonly internal?: Readonly<Record<string, unknown>>;
  /**
   * What the method answers to wrong credentials, if not `invalid-credentials`: who else refuses this login answers the
   * same.
   */
  readonly refusal?: () => RequestError;
  /** A use limit of the credential itself, or a TTL that it carries, in seconds. */
  readonly ttlSecondsMax?: number;
}

/** A token, as `auth` of an answer shows it. */
export interface TokenAuth {
  readonly clientToken: string;
  readonly accessor: string;
  /** All, with those of the identity. */
  readonly policies: readonly string[];
  readonly tokenPolicies: readonly string[];
  readonly identityPolicies?: readonly string[];
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly ttlSeconds: number;
  readonly renewable: boolean;
  readonly entityId: string;
  readonly tokenType: 'service' | 'batch';
  readonly orphan: boolean;
  readonly numUses: number;
  /** Audit devices are told this and the rest, and clients are not. */
  readonly displayName?: string;
  readonly clientName?: string;
  /** Its login has made the entity. */
  readonly entityCreated?: true;
  /** The role of its login keeps the policy `default` from it. */
  readonly noDefaultPolicy?: true;
  /** When a renewed token or a batch token was issued, in milliseconds since 1970. */
  readonly issuedMs?: number;
  /** The token existed before the request. */
  readonly isRenewal?: true;
}

/** What an auth method is told of a login that it has answered before. */
export interface LoginToRenew extends Pick<LoginAuth, 'internal' | 'metadata' | 'policies'> {
  /**
   * There is no token yet: the login waits for its second factor. It must be refused if its credentials would be by
   * now, as far as the method can tell.
   */
  readonly isWaiting?: boolean;
  /** Of the token, if there is one. */
  readonly accessor?: string;
  /** When that token was last renewed, or else issued, in milliseconds since 1970. */
  readonly lastRenewedMs?: number;
}

/** `LoginAuth.internal` of a token that another server issued. */
export type ImportedLogin = Readonly<Record<string, unknown>>;

/** What a renewal of a login may decide. */
export interface LoginRenewal {
  readonly parameters: TokenParameters;
  /**
   * The policies that a login would give now. A token that has others is not renewed. Leave it out if they are those of
   * `parameters` and `loginGrants` lists their user or role.
   */
  readonly policies?: readonly string[];
  /**
   * The token does not record what its role's bindings need, as after an import. It renews until the role or the
   * configuration gets tighter `LoginGrant.bindings`.
   */
  readonly areBindingsUnchecked?: boolean;
  /** As of a login. */
  readonly groupAliases?: readonly string[];
  /** Replaces `LoginAuth.internal` for later renewals. */
  readonly internal?: LoginAuth['internal'];
}

/** A login whose source has not named all of the user's groups. */
export interface LoginWithUnknownGroups {
  readonly aliasName: string;
  readonly policies: readonly string[];
  /** Only the groups that the user is in now count, since such a login never joins any. */
  readonly onlyCurrentGroups?: boolean;
  /** Lists the mount's roles, which stand for their batch tokens. It is called only if memberships would end. */
  readonly roles?: () => Promise<readonly Pick<TokenParameters, 'policies' | 'type'>[]>;
}
