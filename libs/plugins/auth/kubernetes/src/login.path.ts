import { RequestError, badRequest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import { aliasMetadata } from './alias-metadata.ts';
import { checkNamespaceLabels, checkTimes, readToken, reviewToken } from './admission.ts';
import { serverOf } from './config.ts';
import type { Kubernetes } from './kubernetes.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import type { ServiceAccount } from './service-account.ts';

const aliasNameOf = ({ aliasNameSource }: Role, { uid, namespace, name }: ServiceAccount): string =>
  aliasNameSource === 'serviceaccount_uid' ? uid : `${namespace}/${name}`;

/** As in Vault, a token that could not be reviewed gets 403. A second line tells the client that it is not at fault. */
function denyUnreviewed(error: unknown): never {
  if (!(error instanceof RequestError) || error.code !== 'outside-failed') throw error;
  throw new RequestError('permission-denied', ['permission denied', ...error.clientTexts], { cause: error });
}

export const loginPath = definePath('login', {
  fields: {
    role: field.lowerCaseString('Name of the role.'),
    jwt: field.string('The service account token.', { secret: true }),
  },
  help: { synopsis: 'Authenticates with a service account token.' },
  unauthenticated: true,
  login: true,
  localLogin: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (engine: Kubernetes, { role: name, jwt }, { view, request, nowMs }) => {
      if (!name) throw badRequest('missing role');
      if (!jwt) throw badRequest('missing jwt');
      const role = await roles.get(view, name);
      if (!role)
        throw new RequestError('bad-request', `invalid role name "${name}"`, { detail: { type: 'role-not-found' } });
      const refusal = (): RequestError => new RequestError('permission-denied');
      const { parameters } = role;
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs)) throw refusal();
      const config = await engine.config(view);
      const door = { role, config, api: await engine.api(config) };
      const token = await readToken(jwt, door, request);
      checkTimes(token[1], nowMs);
      await reviewToken(engine, jwt, token, door, request.signal).catch(denyUnreviewed);
      const [account] = token;
      await checkNamespaceLabels(engine, account, jwt, door, request.signal);
      const metadata = {
        service_account_uid: account.uid,
        service_account_name: account.name,
        service_account_namespace: account.namespace,
        service_account_secret_name: account.secretName,
      };
      const annotations = config.useAnnotationsAsAliasMetadata
        ? await aliasMetadata(engine, account, Object.keys(metadata), jwt, door, request.signal)
        : {};
      return {
        login: {
          displayName: `${account.namespace}-${account.name}`,
          subject: `${account.namespace}/${account.name}`,
          policies: parameters.policies,
          metadata: { ...metadata, role: name },
          alias: { name: aliasNameOf(role, account), metadata: { ...annotations, ...metadata } },
          parameters,
          renewable: true,
          internal: { role: name, sinceMs: nowMs, sealedToken: engine.tokens.seal(jwt, serverOf(config)) },
          refusal,
        },
      };
    },
  },
});
