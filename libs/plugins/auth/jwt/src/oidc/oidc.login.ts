import { randomBytes } from 'node:crypto';
import { hearBrowser, sendToBrowser, terminalSettings } from '@coffer/browser-login/terminal';
import type { Sent, TerminalLogin, TerminalSettings } from '@coffer/browser-login/terminal';
import { isUrl, urlHost } from '@coffer/kernel';
import { LoginError } from '@coffer/login-method';
import type { LoginAnswer, LoginMethod, LoginSession } from '@coffer/login-method';
import { DONE } from './pages.ts';
import { pollForToken } from './poll-for-token.ts';

export const oidcLogin: LoginMethod = {
  defaultPath: 'oidc',
  help: `Usage: {program} login -method=oidc [CONFIG K=V...]

  The oidc auth method allows users to authenticate with a browser at an
  OpenID provider:

      $ {program} login -method=oidc role=engineering
      Complete the login via your OIDC provider. Launching browser to:

          https://accounts.example.com/authorize?...

  Without a local browser, open the URL on another device. That works
  with roles whose callback_mode is "device" or "direct".

Configuration:

  callbackhost=<string>
      Host in the redirect URI (default: localhost).

  callbackmethod=<string>
      Scheme in the redirect URI: "http" (the default) or "https".

  callbackmode=<string>
      Who receives the callback: "client" (the default) for the CLI, or
      "direct" for the server. It must match the callback_mode of the role.

  callbackport=<string>
      Port in the redirect URI (default: the value of port).

  listenaddress=<string>
      Address of the local callback listener (default: localhost).

  port=<string>
      Port of the local callback listener (default: 8250).

  role=<string>
      Name of the role (default: the default_role of the mount).

  skip_browser=<bool>
      Prints the URL instead of opening a browser (default: false).`,
  login: logIn,
};

/** As long as the server keeps the login open. */
const LOGIN_MS = 10 * 60_000;

async function logIn<Answer extends LoginAnswer>(session: LoginSession<Answer>): Promise<Answer | undefined> {
  const { path, send, tell } = session;
  const settings = settingsOf(session);
  const clientNonce = randomBytes(24).toString('base64url');
  const body = { role: settings.role, redirect_uri: settings.redirectUri, client_nonce: clientNonce };
  const begun = (await send({ method: 'PUT', path: `auth/${path}/oidc/auth_url`, body }))?.data ?? {};
  const { auth_url: url, state, poll_interval: interval, user_code: code } = begun;
  if (typeof url === 'string' && url.startsWith('?'))
    throw new LoginError('The OIDC provider names no authorization_endpoint');
  if (typeof url !== 'string' || !isUrl(url))
    throw new LoginError(
      `Unable to authorize role ${JSON.stringify(settings.role)} with redirect_uri ${JSON.stringify(settings.redirectUri)}: it is not among the allowed_redirect_uris of the role`,
    );
  const signal = AbortSignal.any([session.signal, endOf(LOGIN_MS)]);
  const isElsewhere = typeof state === 'string' && state !== '';
  if (settings.isDirect && !isElsewhere) throw new LoginError('the callback_mode of the role is "client"');
  // Before the browser is opened: it may be back at once.
  const heard = isElsewhere ? undefined : await hearBrowser(settings, loginAt(session, url, clientNonce), signal);
  sendToBrowser(session, 'via your OIDC provider', url, settings.opensBrowser);
  if (typeof code === 'string' && code !== '') tell(`When prompted, enter code ${code}\n`);
  tell('Waiting for OIDC authentication to complete...');
  if (heard) return heard.answer;
  return pollForToken(session, { state, client_nonce: clientNonce }, Number(interval), signal);
}

/** The login that a browser brings back from the provider. */
function loginAt<Answer extends LoginAnswer>(
  session: LoginSession<Answer>,
  url: string,
  clientNonce: string,
): TerminalLogin<Answer> {
  const state = new URL(url).searchParams.get('state') ?? '';
  return {
    path: '/oidc/callback',
    done: DONE,
    isOwn: (sent) => sent.state === state,
    complete: (sent) => complete(session, sent, state, clientNonce),
  };
}

async function complete<Answer extends LoginAnswer>(
  session: LoginSession<Answer>,
  { code = '', id_token: idToken = '', error = '', iss }: Sent,
  state: string,
  clientNonce: string,
): Promise<Answer | undefined> {
  const path = `auth/${session.path}/oidc/callback`;
  // A token has no place in an address.
  if (idToken !== '') await session.send({ method: 'POST', path, body: { state, id_token: idToken } });
  const outcome = error === '' ? { code: idToken === '' ? code : 'no_code' } : { error };
  const query = { state, client_nonce: clientNonce, ...outcome, ...(iss === undefined ? {} : { iss }) };
  return session.send({ method: 'GET', path, query });
}

/** What the user chose. */
interface OidcSettings extends TerminalSettings {
  readonly role: string;
  readonly redirectUri: string;
  /** Whether the server waits for the browser. */
  readonly isDirect: boolean;
}

/** @throws LoginError for a port that is none */
function settingsOf(session: LoginSession): OidcSettings {
  const settings = terminalSettings(session);
  const { textOf, port } = settings;
  const method = textOf('callbackmethod', 'http');
  const host = textOf('callbackhost', 'localhost');
  const isDirect = textOf('callbackmode', 'client') === 'direct';
  const base = isDirect
    ? `${session.apiUrl}auth/${session.path}`
    : `${method}://${urlHost(host)}:${textOf('callbackport', String(port))}`;
  return { ...settings, role: textOf('role', ''), redirectUri: `${base}/oidc/callback`, isDirect };
}

/** Aborts when nobody has logged in for so long. */
function endOf(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => {
    controller.abort(new LoginError('timed out waiting for response from provider'));
  }, ms).unref();
  return controller.signal;
}
