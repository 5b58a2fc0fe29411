import { clientIdOf, isGrant } from '@coffer/core-authorizer';
import type { AuditEvent, Decision, Grant, TokenEntry } from '@coffer/core-api';
import { clientName, isoTime } from '@coffer/kernel';
import type { TokenAuth } from '@coffer/sdk';
import { inertMembers, member } from './audit-line.ts';
import { NONE_SHOWN } from './shown-data.ts';
import type { ShownData } from './shown-data.ts';

/** How many of the policies that grant a request are named. */
const GRANTING_MAX = 64;
const NO_POLICIES: readonly string[] = [];
/** `auth` without a good token, and the same where the path needs none. */
const NOBODY = '{"token_type":"default"}';
const OPEN = '"policy_results":{"allowed":true}';
const ANYBODY = `{${OPEN},"token_type":"default"}`;

/** What entries tell of a token whatever it is used for: members of JSON, each with a comma before it. */
interface TokenTexts {
  /** Those that the texts were made with. */
  readonly identityPolicies: readonly string[];
  /** Whether they are for requests in the token's own namespace. */
  readonly isHome: boolean;
  readonly inAuth: string;
  readonly inRequest: string;
}

/** The caller of a request, as JSON. */
export interface Caller {
  readonly auth: string;
  /** Members of `request`, each with a comma before it. */
  readonly inRequest: string;
}

/** What the entries of one device tell of tokens. */
export class CallerTexts {
  readonly #hashAccessors: boolean;
  /**
   * A token may carry much metadata, which each small request would make this node hash. An entry goes when its token
   * does, or the node is sealed.
   */
  readonly #tokens = new WeakMap<TokenEntry, TokenTexts>();
  /** By the list of policies that a compiled rule has. */
  readonly #grants = new WeakMap<Grant['grantingPolicies'], string>();

  /** @param hashAccessors `hmac_accessor` */
  constructor(hashAccessors: boolean) {
    this.#hashAccessors = hashAccessors;
  }

  of(event: AuditEvent, data: ShownData): Caller {
    const { token, decision } = event;
    if (!token) return strangerOf(event, data);
    const { inAuth, inRequest } = this.#textsOf(event, token, data);
    const results = decision ? this.#resultsOf(decision, data) : isLetIn(event) ? `,${OPEN}` : '';
    return { auth: `{"token_type":"${token.type}"${inAuth}${results}}`, inRequest };
  }

  accessor(accessor: string, data: ShownData): string {
    return this.#hashAccessors ? data.text(accessor) : accessor;
  }

  /** `auth` in the entry of an answer: a login has made somebody of a stranger. @param before that of its request */
  atEnd(event: AuditEvent, before: string, data: ShownData): string {
    const { login, token, error, decision } = event;
    if (login) return this.given({ ...login, numUses: 0 }, true, data, login.entityCreated);
    if (error === undefined || (token && decision)) return before;
    return token ? this.of(event, data).auth : NOBODY;
  }

  /**
   * A token in an answer, as JSON.
   *
   * @param isCallers then the entry shows its metadata anyway; that of another token is what a client just sent
   */
  given(auth: TokenAuth, isCallers: boolean, data: ShownData, entityCreated?: boolean): string {
    const { metadata, identityPolicies } = auth;
    // A batch token has no accessor: incident response revokes it by its exact issue time.
    const timeText = auth.tokenType === 'batch' ? isoTime : issueTime;
    const members = inertMembers({
      client_token: auth.clientToken ? data.text(auth.clientToken) : undefined,
      accessor: this.accessor(auth.accessor, data),
      display_name: auth.displayName ? data.clear(auth.displayName) : undefined,
      client_name: nameText(auth.clientName, auth.displayName, data),
      policies: data.knownTexts(auth.policies),
      token_policies: data.knownTexts(auth.tokenPolicies),
      identity_policies: identityPolicies?.length ? data.knownTexts(identityPolicies) : undefined,
      no_default_policy: auth.noDefaultPolicy,
      metadata: metadata && isCallers ? data.knownPairs(metadata) : undefined,
      entity_created: entityCreated,
      num_uses: auth.numUses || undefined,
      entity_id: auth.entityId || undefined,
      token_type: auth.tokenType,
      token_ttl: auth.ttlSeconds || undefined,
      token_issue_time: auth.issuedMs === undefined ? undefined : timeText(auth.issuedMs),
    });
    const sent = metadata && !isCallers ? data.fields(metadata, NONE_SHOWN) : undefined;
    return `{${members.slice(1)}${member('metadata', sent)}}`;
  }

  #textsOf({ request, identityPolicies = NO_POLICIES }: AuditEvent, token: TokenEntry, data: ShownData): TokenTexts {
    const known = this.#tokens.get(token);
    const isHome = token.namespace.id === request.namespace.id;
    if (known?.isHome === isHome && request.token && areSame(known.identityPolicies, identityPolicies)) return known;
    const clientToken = request.token && data.text(request.token.reveal());
    const accessor = this.accessor(token.accessor, data);
    const hasMore = identityPolicies.length > 0;
    const texts = {
      identityPolicies,
      isHome,
      inAuth: inertMembers({
        client_token: clientToken,
        accessor,
        display_name: token.displayName ? data.clear(token.displayName) : undefined,
        client_name: nameText(clientName(token, request.namespace), token.displayName, data),
        policies: data.knownTexts(
          hasMore ? [...new Set([...token.policies, ...identityPolicies])].sort() : token.policies,
        ),
        token_policies: data.knownTexts(token.policies),
        identity_policies: hasMore ? data.knownTexts(identityPolicies) : undefined,
        metadata: token.metadata ? data.knownPairs(token.metadata) : undefined,
        entity_id: token.entityId || undefined,
        actor_entity_id: token.actorId,
        remaining_uses: token.numUses > 0 ? token.numUses : undefined,
        token_ttl: token.ttlSeconds || undefined,
        token_issue_time: issueTime(token.createdMs),
      }),
      inRequest: inertMembers({
        client_id: clientIdOf(token),
        client_token: clientToken,
        client_token_accessor: clientToken === undefined ? undefined : accessor,
      }),
    };
    // A request that was held for approval has the entry of its token alone.
    if (request.token) this.#tokens.set(token, texts);
    return texts;
  }

  #resultsOf(decision: Decision, data: ShownData): string {
    const allowed = isGrant(decision);
    const grantingPolicies = allowed ? decision.grantingPolicies : [];
    const known = allowed ? this.#grants.get(grantingPolicies) : undefined;
    if (known !== undefined) return known;
    const granting = grantingPolicies.slice(0, GRANTING_MAX).map(({ name, namespaceId, namespacePath }) => ({
      name: data.name(name),
      namespace_id: namespaceId,
      namespace_path: namespacePath ? data.name(namespacePath) : undefined,
      type: 'acl',
    }));
    const results = inertMembers({
      policy_results: {
        allowed,
        granting_policies: granting.length > 0 ? granting : undefined,
        reason: allowed ? undefined : data.clear(decision.reason),
      },
    });
    if (allowed) this.#grants.set(grantingPolicies, results);
    return results;
  }
}

/** On a path that is open to all, unless its handler refuses: that may have asked the caller's rules. */
const isLetIn = ({ needsNoToken, error }: AuditEvent): boolean => needsNoToken === true && error === undefined;

/** Left out where the display name says the same. */
const nameText = (name: string | undefined, displayName: string | undefined, data: ShownData): string | undefined =>
  name && name !== displayName ? data.clear(name) : undefined;

const issueTime = (atMs: number): string => `${new Date(atMs).toISOString().slice(0, -5)}Z`;

/** Without a good token. */
function strangerOf({ request, needsNoToken }: AuditEvent, data: ShownData): Caller {
  return {
    auth: needsNoToken ? ANYBODY : NOBODY,
    inRequest: request.token ? inertMembers({ client_token: data.text(request.token.reveal()) }) : '',
  };
}

const areSame = (one: readonly string[], other: readonly string[]): boolean =>
  one === other || (one.length === other.length && one.every((name, index) => name === other[index]));
