import type { KeySource, Signer, SpiffeId } from '@coffer/jwt-keys';
import {
  InvalidJwt,
  SIGNING_ALGORITHMS,
  audiencesOf,
  checkClaims,
  signerOf,
  spiffeIdOf,
  verifiedToken,
} from '@coffer/jwt-keys';
import { RequestError, badRequest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import type { Asker } from '@coffer/sdk';
import { configOf, hasPemBundle, keyUrlsOf } from './config.ts';
import type { Config } from './config.ts';
import { roles } from './roles.path.ts';
import { matchesWorkload } from './matches-workload.ts';
import type { SpiffeMount } from './spiffe-mount.ts';

/** Those of JWT-SVIDs (section 2.1 of their specification). */
const ALGORITHMS = SIGNING_ALGORITHMS.filter((name) => name !== 'EdDSA');

/** What a JWT-SVID has proven. A stored token may have only the ID. */
export interface ProvenId extends SpiffeId {
  readonly audiences?: readonly string[];
  readonly signer?: Signer;
}

export const loginPath = definePath('login', {
  fields: {
    role: field.lowerCaseString('Name of the role.'),
    jwt: field.string('The JWT-SVID of the workload.', { secret: true }),
  },
  help: { synopsis: 'Authenticates with the JWT-SVID of a workload.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (engine: SpiffeMount, { role: name, jwt }, { view, request, nowMs }) => {
      if (!name) throw badRequest('missing role');
      if (!jwt) throw badRequest('missing jwt');
      const proven = await provenId(engine, await configOf(view), jwt, nowMs, request);
      const { trustDomain, workload } = proven;
      const id = `spiffe://${trustDomain}/${workload}`;
      const role = await roles.get(view, name);
      const refusal = (): RequestError => new RequestError('permission-denied', `role "${name}" does not allow ${id}`);
      if (!role?.patterns.some((pattern) => matchesWorkload(pattern, workload))) throw refusal();
      const { parameters, displayName, aliasMetadata } = role;
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs)) throw refusal();
      const metadata = { role: name, spiffe_id: id, trust_domain: trustDomain, workload_id: workload };
      return {
        login: {
          displayName,
          subject: id,
          policies: parameters.policies,
          metadata,
          alias: { name: id, metadata: { ...aliasMetadata, ...metadata } },
          parameters,
          renewable: true,
          internal: { role: name, ...proven },
          refusal,
        },
      };
    },
  },
});

/** Why they cannot be had stands in the log alone. */
export function bundleKeys(engine: SpiffeMount, config: Config): KeySource {
  const asked = <T>(ask: (source: KeySource) => T): Promise<Awaited<T>> =>
    engine.complaints.asked('failed to fetch the trust bundle', () => Promise.resolve(ask(engine.keysOf(config))));
  return { keys: () => asked((source) => source.keys()), newerKeys: () => asked((source) => source.newerKeys()) };
}

/** The workload that a token is of. @throws RequestError */
async function provenId(
  engine: SpiffeMount,
  config: Config,
  jwt: string,
  nowMs: number,
  asker: Asker,
): Promise<ProvenId> {
  if (hasPemBundle(config)) throw badRequest('the trust bundle has no keys for JWT-SVIDs: write it in JWKS format');
  const { audiences, trustDomain } = config;
  if (audiences.length === 0) throw badRequest('no audience is configured: write audience to config');
  try {
    const token = await verifiedToken(jwt, bundleKeys(engine, config), ALGORITHMS, asker);
    const { claims } = token;
    // A JWT-SVID need not say when it was made (section 3): it is good until its end.
    checkClaims(claims, { audiences, notBeforeLeewaySeconds: Number.POSITIVE_INFINITY }, nowMs);
    const id = spiffeIdOf(claims.sub);
    if (claims.exp === undefined) throw new InvalidJwt('a JWT-SVID must have an expiration time (exp) claim');
    if (id?.trustDomain !== trustDomain)
      throw new InvalidJwt(`the subject (sub) is not a SPIFFE ID in the trust domain ${trustDomain}`);
    return { ...id, audiences: audiencesOf(claims), signer: signerOf(token, keyUrlsOf(config)) };
  } catch (error) {
    throw error instanceof InvalidJwt ? badRequest(`error validating token: ${error.message}`) : error;
  }
}
