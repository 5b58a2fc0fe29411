import { hearBrowser, sendToBrowser, terminalSettings } from '@coffer/browser-login/terminal';
import { LoginError } from '@coffer/login-method';
import type { LoginAnswer, LoginMethod, LoginSession } from '@coffer/login-method';
import { challengeIn } from './client-data.ts';

export const passkeyLogin: LoginMethod = {
  defaultPath: 'passkey',
  help: `Usage: {program} login -method=passkey [CONFIG K=V...]

  The passkey auth method allows users to authenticate with a passkey (WebAuthn).
  The CLI opens a page of the server in the browser, which returns the signed
  assertion to the CLI:

      $ {program} login -method=passkey

Configuration:

  listenaddress=<string>
      Address of the local callback listener (default: localhost).

  port=<string>
      Port of the local callback listener (default: 8250).

  skip_browser=<bool>
      Prints the URL instead of opening a browser (default: false).`,
  login: logIn,
};

async function logIn<Answer extends LoginAnswer>(session: LoginSession<Answer>): Promise<Answer | undefined> {
  const { apiUrl, path, send, signal, tell } = session;
  const settings = terminalSettings(session);
  const { page, ...options } = (await send({ method: 'PUT', path: `auth/${path}/login/options` }))?.data ?? {};
  const { challenge } = options;
  if (typeof challenge !== 'string') throw new LoginError('the server returned no WebAuthn challenge');
  const heard = await hearBrowser(
    settings,
    {
      path: '/passkey/callback',
      done: 'You are logged in at your terminal',
      isOwn: ({ credential = '' }) => challengeOf(credential) === challenge,
      complete: ({ credential }) => send({ method: 'PUT', path: `auth/${path}/login`, body: { credential } }),
    },
    signal,
  );
  const begun = encodeURIComponent(JSON.stringify({ port: settings.port, options }));
  const place = typeof page === 'string' && /^https?:/.test(page) ? page : `${apiUrl}auth/${path}/page/login`;
  sendToBrowser(session, 'with your passkey', `${place}#${begun}`, settings.opensBrowser);
  tell('Waiting for your passkey...');
  return heard.answer;
}

/** What the passkey has signed; '' for anything else, which any page can send here. */
function challengeOf(text: string): string {
  try {
    return challengeIn(JSON.parse(text) as object);
  } catch {
    return '';
  }
}
