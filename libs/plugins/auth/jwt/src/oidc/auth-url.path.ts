import { isAllowedRedirect, isUrl } from '@coffer/kernel';
import { createHash } from 'node:crypto';
import { badRequest, defineIntent, definePath, field, returns, schema } from '@coffer/sdk';
import type { RequestContext, ResponseOf } from '@coffer/sdk';
import { configs, hasClient } from '../config.ts';
import type { Config } from '../config.ts';
import type { JwtMount } from '../jwt-mount.ts';
import { roleFor } from '../login.path.ts';
import { refuseStrangers } from '../public-issuers.ts';
import type { Role } from '../role.ts';
import { askProvider } from './ask-provider.ts';
import { clientNonceHash } from './login-state.ts';
import { Provider } from './provider.ts';
import { withoutNamespace } from './redirect-uri.ts';
import { toldToClient } from './refusals.ts';

const POLL_SECONDS = 5;

/** A provider forgets by itself a code that nobody uses. */
export const askingForCode = defineIntent('oidc-device-code', { onlyCreates: true, undo: () => undefined });

interface Begin {
  readonly engine: JwtMount;
  readonly config: Config;
  readonly roleName: string;
  readonly role: Role;
  readonly clientNonce: string | undefined;
  readonly redirectUri: string | undefined;
  readonly context: RequestContext;
}

const authUrlResponse = returns.data({
  auth_url: schema.string('Where the user signs in; empty if the redirect URI is not allowed.'),
  state: schema.string('The state for `oidc/poll`.').optional(),
  poll_interval: schema.string('Seconds between polls.').optional(),
  user_code: schema.string('The code that the user enters in the device flow.').optional(),
});

export const authUrlPath = definePath('oidc/auth_url', {
  fields: {
    role: field.lowerCaseString('Name of the role. Defaults to default_role.'),
    redirect_uri: field.string('Redirect URI of the login: one of allowed_redirect_uris.'),
    client_nonce: field.string('Random value from the client, which it must send again to get the token.', {
      secret: true,
    }),
  },
  help: { synopsis: 'Starts an OIDC login.' },
  unauthenticated: true,
  effect: 'ordinary',
  update: {
    summary: 'Get the authorization URL',
    response: authUrlResponse,
    handler: async (engine: JwtMount, sent, context) => {
      const config = await configs.get(context.view);
      if (!config) throw badRequest('could not load configuration');
      if (!hasClient(config)) throw badRequest('OIDC login is not configured for this mount');
      const { roleName, role } = await roleFor(context.view, config, sent.role);
      // The issuer may have been named after the role.
      refuseStrangers(config, role);
      const { client_nonce: clientNonce, redirect_uri: redirectUri } = sent;
      if (!clientNonce && role.callbackMode !== 'client') throw badRequest('missing client_nonce');
      const begin = { engine, config, roleName, role, clientNonce, redirectUri, context };
      return toldToClient(() => (role.callbackMode === 'device' ? beginOnDevice(begin) : beginInBrowser(begin)));
    },
  },
});

async function beginInBrowser(begin: Begin): Promise<ResponseOf<typeof authUrlResponse>> {
  const { engine, config, role, context } = begin;
  if (!begin.redirectUri) throw badRequest('missing redirect_uri');
  const { uri, namespace } = config.namespaceInState
    ? withoutNamespace(begin.redirectUri)
    : { uri: begin.redirectUri, namespace: '' };
  if (!isUrl(uri) || !isAllowedRedirect(uri, role.redirectUris ?? [])) {
    context.warn('redirect_uri is not among the allowed_redirect_uris of the role');
    return { data: { auth_url: '' } };
  }
  // The UI knows nothing of forms: the provider sends them to the API, whose page tells the UI.
  const redirectUri = config.responseMode === 'form_post' ? uri.replace('ui/vault', 'v1') : uri;
  const { login, state } = engine.states.begin({ ...begunBy(begin), redirectUri, deviceCode: '' });
  const challenge = createHash('sha256').update(login.verifier).digest('base64url');
  const sentState = namespace === '' ? state : `${state},ns=${namespace}`;
  const url = await new Provider(config, engine).loginUrl(role, login, sentState, challenge);
  if (!isUrl(url)) context.warn('the provider names no authorization_endpoint: auth_url holds the query alone');
  if (role.callbackMode === 'client') return { data: { auth_url: url } };
  return { data: { auth_url: url, state, poll_interval: String(role.pollIntervalSeconds || POLL_SECONDS) } };
}

async function beginOnDevice(begin: Begin): Promise<ResponseOf<typeof authUrlResponse>> {
  const { engine, role } = begin;
  const answer = await askProvider(begin, askingForCode, (provider) => provider.deviceCode(role));
  // Some providers wrote `url` before there was a standard.
  const textOf = (...names: string[]): string =>
    (names.map((name) => answer[name]).find((value) => typeof value === 'string' && value !== '') as
      string | undefined) ?? '';
  const whole = textOf('verification_uri_complete', 'verification_url_complete');
  const { state } = engine.states.begin({ ...begunBy(begin), redirectUri: '', deviceCode: textOf('device_code') });
  const interval = role.pollIntervalSeconds || (typeof answer.interval === 'number' && answer.interval) || POLL_SECONDS;
  return {
    data: {
      auth_url: whole || textOf('verification_uri', 'verification_url'),
      ...(whole === '' ? { user_code: textOf('user_code') } : {}),
      state,
      poll_interval: String(interval),
    },
  };
}

const begunBy = ({ roleName, clientNonce, context }: Begin) => ({
  roleName,
  clientNonceHash: clientNonceHash(clientNonce),
  address: context.request.connection.remoteAddress,
});
