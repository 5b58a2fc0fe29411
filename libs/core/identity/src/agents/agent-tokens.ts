import { TenantCache, tenantOf } from '@coffer/core-records';
import type { ShownBy, TokenEntry, TokenLimit } from '@coffer/core-api';
import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { InvalidJwt, checkClaims, fixedKeys, publicKeyOf, remoteKeys, verifyJwt } from '@coffer/jwt-keys';
import type { Claims, KeySource, SigningAlgorithm } from '@coffer/jwt-keys';
import type { Clock, Log } from '@coffer/kernel';
import { agentName } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { KnownRecords } from '../known-records.ts';
import type { IndexReader } from '../reader.ts';
import { rulesOfDetails } from './details.ts';
import { accessorOf, agentEntities, agents, issuerOf, ceilingOf } from './records.ts';
import type { Agent, IssuerProfile } from './records.ts';

export interface AgentTokensDeps {
  readonly reader: IndexReader;
  /** Those that are enabled, by their issuers. */
  readonly profiles: Pick<KnownRecords<IssuerProfile, ReadonlyMap<string, IssuerProfile>>, 'of'>;
  readonly clock: Clock;
  readonly log: Log;
  /** The entity of an alias. */
  readonly entityOf: (namespaceId: string, accessor: string, name: string) => Promise<string | undefined>;
  readonly isBarred: (entityId: string) => Promise<boolean>;
}

/** Profiles whose keys are kept open. */
const OPEN_MAX = 100;

interface OpenKeys {
  readonly keys: KeySource;
  readonly client: HttpClient | undefined;
}

/** What a token says of itself, before anybody has checked it: for finding its issuer. */
function issuerIn(token: string): string | undefined {
  try {
    const payload = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString('utf8')) as unknown;
    const { iss } = (payload ?? {}) as { readonly iss?: unknown };
    return typeof iss === 'string' ? issuerOf(iss) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

const textIn = (claims: unknown, name: string): string => {
  const value = Object.hasOwn(claims ?? {}, name) ? (claims as Claims)[name] : undefined;
  return typeof value === 'string' ? value : '';
};

/**
 * Tokens of other issuers (OAuth 2.0, RFC 9068), which agents show in the place of our own. Nothing is stored of them:
 * issuer, agent and entities are looked up for each request.
 */
export class AgentTokens {
  readonly #deps: AgentTokensDeps;
  /** By the revision of a profile. */
  readonly #open = new TenantCache<OpenKeys>(OPEN_MAX, ({ client }) => client?.close());
  #toldFailure: RequestError | undefined;

  constructor(deps: AgentTokensDeps) {
    this.#deps = deps;
  }

  close(): void {
    this.#open.clear();
  }

  /**
   * The token as our own are known.
   *
   * @returns undefined for one that is no good, or whose issuer nobody trusts here
   * @throws RequestError `permission-denied` for a good one that lets nobody in, with the reason
   */
  async entryOf(token: string, saltedId: string, request: ShownBy): Promise<TokenEntry | undefined> {
    const { namespace } = request;
    const issuer = issuerIn(token);
    if (issuer === undefined) return undefined;
    const profile = (await this.#deps.profiles.of(namespace.id)).get(issuer);
    const claims = profile && (await this.#checked(token, profile, request));
    if (!profile || !claims) return undefined;
    return this.#judged(claims, profile, { saltedId, namespace });
  }

  async #checked(token: string, profile: IssuerProfile, asker: ShownBy): Promise<Claims | undefined> {
    const { audiences, algorithms, leewaySeconds } = profile;
    try {
      const keys = this.#keysOf(tenantOf(asker.namespace), profile);
      const claims = await verifyJwt(token, keys, algorithms as readonly SigningAlgorithm[], asker);
      // `null` and 0 are no end either, and an entry with 0 would be good for ever.
      if (!(Number(claims.exp) > 0)) throw new InvalidJwt('the token has no expiration (exp) claim');
      const leeway = { clockSkewLeewaySeconds: leewaySeconds === 0 ? -1 : leewaySeconds };
      checkClaims(claims, { audiences, ...leeway }, this.#deps.clock.nowMs());
      return claims;
    } catch (error) {
      const { issuer } = profile;
      if (error instanceof InvalidJwt) {
        this.#deps.log.debug('rejected an agent token', { issuer, error });
        return undefined;
      }
      // A full line of tokens that wait is no failure of the issuer.
      if (!(error instanceof RequestError) || error.code === 'overloaded' || error.code === 'gateway-timeout')
        throw error;
      // Strangers can come here, and are not to hear of addresses in the network. One failure answers many of them.
      if (error !== this.#toldFailure)
        this.#deps.log.warn('failed to fetch the signing keys of an issuer', { issuer, error });
      this.#toldFailure = error;
      throw new RequestError(error.code, `failed to fetch the signing keys of issuer ${issuer}`);
    }
  }

  async #judged(
    claims: Claims,
    profile: IssuerProfile,
    about: Pick<TokenEntry, 'saltedId' | 'namespace'>,
  ): Promise<TokenEntry> {
    const { namespace } = about;
    const accessor = accessorOf(namespace.id, profile.id);
    const named = async (who: string, name: string): Promise<string> => {
      const id = name === '' ? undefined : await this.#deps.entityOf(namespace.id, accessor, name);
      if (id !== undefined && !(await this.#deps.isBarred(id))) return id;
      throw refusal(`no entity has an alias for the token's ${who} on ${accessor}`);
    };
    const subject = textIn(claims, profile.userClaim);
    const entityId = await named('subject', subject);
    // On behalf of the subject (RFC 8693, section 4.1).
    const acting = claims.act === undefined ? undefined : textIn(claims.act, 'sub');
    const agentId = acting === undefined ? entityId : await named('actor', acting);
    const agent = await this.#agentOf(namespace, agentId);
    const limits: TokenLimit[] = acting === undefined ? [] : [{ policies: ceilingOf(agent), entityId: agentId }];
    const text = rulesOfDetails(claims.authorization_details);
    if (text !== undefined) limits.push({ text, entityId });
    else if (!profile.needsNoDetails && !agent.needsNoDetails)
      throw refusal('the token lacks the required authorization_details claim');
    const expiresMs = Number(claims.exp) * 1000;
    return {
      ...about,
      accessor: '',
      parent: '',
      policies: profile.hasNoDefaultPolicy ? [] : ['default'],
      path: 'sys/config/oauth-resource-server',
      metadata: { agent: agent.name, agent_id: agent.id, issuer: profile.issuer, subject },
      displayName: `agent-${agent.name}`,
      loginName: agentName(agent.name, acting === undefined ? undefined : subject),
      type: 'batch',
      createdMs: Number(claims.iat ?? 0) * 1000,
      lastRenewedMs: 0,
      ttlSeconds: Math.max(Math.floor((expiresMs - this.#deps.clock.nowMs()) / 1000), 1),
      explicitMaxTtlSeconds: 0,
      periodSeconds: 0,
      expiresMs,
      renewable: false,
      numUses: 0,
      boundCidrs: [],
      role: '',
      entityId,
      noIdentityPolicies: false,
      limits,
      actorId: agentId,
    };
  }

  /** @throws RequestError `permission-denied` */
  async #agentOf(namespace: NamespaceRef, entityId: string): Promise<Agent> {
    const { reader } = this.#deps;
    const id = await agentEntities.get(reader, namespace.id, entityId);
    const agent = id === undefined ? undefined : await agents.get(reader, namespace.id, id);
    if (!agent) throw refusal(`the entity ${entityId} is not registered as an agent`);
    return agent;
  }

  #keysOf(tenant: string, { revision, jwksUri, jwksCaPem, publicKeys }: IssuerProfile): KeySource {
    const known = this.#open.get(tenant, revision);
    if (known) return known.keys;
    const client = jwksUri === '' ? undefined : httpClient({ caPem: jwksCaPem });
    const { clock, log } = this.#deps;
    const keys = client
      ? remoteKeys({ url: () => jwksUri, client, clock, log })
      : fixedKeys(publicKeys.map(({ id, pem }) => ({ ...publicKeyOf(pem), id })));
    this.#open.set(tenant, revision, { keys, client });
    return keys;
  }
}

const refusal = (text: string): RequestError => new RequestError('permission-denied', text);
