import { listOf, readPublic, textOf } from '@coffer/cloud-client';
import type { HttpClient } from '@coffer/http-client';
import { InvalidJwt, KeptAnswer, checkClaims, keysOfSet, verifyJwt } from '@coffer/jwt-keys';
import type { Claims, VerificationKey } from '@coffer/jwt-keys';
import { RequestError } from '@coffer/sdk';
import type { MountContext, Request } from '@coffer/sdk';

/** What a verified token says about its holder. */
export interface Principal {
  readonly objectId: string;
  readonly appId: string;
  readonly groupIds: readonly string[];
  /** The resource that requested the token, and its managed identity. */
  readonly resourceIds: readonly string[];
}

interface Published {
  readonly issuer: string;
  readonly keys: readonly VerificationKey[];
}

/** Verifies the tokens of one Entra ID tenant. */
export class Tenant {
  readonly #client: HttpClient;
  readonly #published: KeptAnswer<Published>;

  /** @param url `https://login.microsoftonline.com/TENANT` */
  constructor(url: string, client: HttpClient, { clock, log }: MountContext) {
    this.#client = client;
    this.#published = new KeptAnswer({
      clock,
      ask: () => discover(url, client),
      failed: (error) => log.warn("failed to fetch the tenant's signing keys; using the cached keys", { error }),
    });
  }

  /** @throws InvalidJwt; RequestError `outside-failed` */
  async verify(jwt: string, audience: string, nowMs: number, request: Request): Promise<Principal> {
    if (!/^[\w-]+\.[\w-]+\.[\w-]+$/.test(jwt)) throw new InvalidJwt('jwt: expected an access token in JWT format');
    const { issuer, keys } = await this.#published.get();
    const source = { keys: () => keys, newerKeys: async () => (await this.#published.newer())?.keys };
    const claims = await verifyJwt(jwt, source, ['RS256'], request);
    // All tenants share their signing keys: only the issuer tells them apart.
    if (claims.iss !== issuer)
      throw new InvalidJwt(`invalid issuer (iss) claim: expected "${issuer}", got "${textOf(claims.iss)}"`);
    if (!claims.exp) throw new InvalidJwt('the token has no expiration time (exp) claim');
    checkClaims(claims, { audiences: [audience] }, nowMs);
    return principalOf(claims);
  }

  close(): void {
    this.#client.close();
  }
}

async function discover(tenantUrl: string, client: HttpClient): Promise<Published> {
  const url = `${tenantUrl}/.well-known/openid-configuration`;
  const document = await readPublic(client, { url });
  const [issuer, keysUrl] = [textOf(document?.issuer), textOf(document?.jwks_uri)];
  if (issuer === '' || !keysUrl.startsWith('https://'))
    throw new RequestError('outside-failed', `${url}: expected an issuer and an https jwks_uri`);
  const keys = keysOfSet((await readPublic(client, { url: keysUrl })) ?? {});
  if (!keys) throw new RequestError('outside-failed', `${keysUrl}: the response is not a JSON Web Key Set`);
  return { issuer, keys };
}

function principalOf(claims: Claims): Principal {
  const objectId = textOf(claims.oid);
  if (objectId === '') throw new InvalidJwt('the token has no object ID (oid) claim');
  return {
    objectId,
    appId: textOf(claims.appid),
    groupIds: listOf(claims.groups).map(textOf).filter(Boolean),
    resourceIds: [claims.xms_az_rid, claims.xms_mirid].map(textOf).filter(Boolean),
  };
}
