import { field } from '@coffer/sdk';
import { signedPaths } from './acme-paths.ts';
import { byAccount } from './exchange.ts';
import { authorizations, describeAuthorization, describeChallenge, findAuthorization } from './orders.ts';
import type { Authorization } from './orders.ts';
import { malformed } from './problem.ts';
import { accept } from './validation.ts';

const authorizationField = { authorization_id: field.name('ID of the authorization.') };

/** When a client may look again. */
const SOON = { retryAfterSeconds: 1 };

const authorizationPaths = signedPaths('authorization/:authorization_id', {
  fields: authorizationField,
  synopsis: 'Reads or deactivates an ACME authorization.',
  summary: 'The authorization with its challenges',
  async handler(exchange, { authorization_id: id }) {
    const { context, directory, payload = {}, signer } = byAccount(exchange);
    const found = await findAuthorization(context.view, signer.id, id);
    if (payload.status === undefined) {
      const isAtWork = found.status === 'pending' && found.challenges.some(({ status }) => status === 'processing');
      return { body: describeAuthorization(directory, id, found), ...(isAtWork ? SOON : {}) };
    }
    if (payload.status !== 'deactivated') throw malformed('status: expected deactivated');
    if (found.status !== 'pending' && found.status !== 'valid')
      throw malformed(`unable to deactivate authorization in '${found.status}' status`);
    context.declareEffect?.('withdrawal');
    const ended: Authorization = { ...found, status: 'deactivated' };
    authorizations.put(context.view, `${signer.id}/${id}`, ended);
    return { body: describeAuthorization(directory, id, ended) };
  },
});

const challengePaths = signedPaths('challenge/:authorization_id/:type', {
  fields: { ...authorizationField, type: field.name('Challenge type: http-01, dns-01 or tls-alpn-01.') },
  synopsis: 'Starts the validation of an ACME challenge.',
  summary: 'The challenge',
  async handler(exchange, { authorization_id: id, type }) {
    const own = byAccount(exchange);
    const { context, directory, payload, signer } = own;
    const found = await findAuthorization(context.view, signer.id, id);
    const challenge = found.challenges.find((one) => one.type === type);
    if (!challenge) throw malformed(`unknown challenge of type '${type}' in authorization`);
    const present = payload ? await accept(own, id, found, challenge) : challenge;
    return {
      body: describeChallenge(directory, id, present),
      links: [`<${directory.url}authorization/${id}>;rel="up"`],
      ...(present.status === 'processing' ? SOON : {}),
    };
  },
});

export const authorizationPathsOfAcme = [...authorizationPaths, ...challengePaths];
