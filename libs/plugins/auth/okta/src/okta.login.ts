import { randomUUID } from 'node:crypto';
import { passwordLogin } from '@coffer/login-method';
import type { LoginAnswer, LoginMethod, LoginRequest, LoginSession } from '@coffer/login-method';

const byPassword = passwordLogin({ type: 'okta', users: 'Okta' });

/** Sends the login, and meanwhile prints the number to pick on the phone if Okta asks for one. */
async function sendWithNonce<Answer extends LoginAnswer>(
  session: LoginSession<Answer>,
  request: LoginRequest,
  pollMs: number,
): Promise<Answer | undefined> {
  const { nonce: given } = session.config;
  const nonce = typeof given === 'string' && given !== '' ? given : randomUUID();
  let isOver = false;
  const poll = async (): Promise<void> => {
    // 404 until there is a challenge. Any other failure ends the login request as well, which reports it.
    const answer = await session
      .send({ method: 'GET', path: `auth/${session.path}/verify/${nonce}` })
      .catch(() => undefined);
    if (isOver) return;
    const number = answer?.data?.correct_answer;
    if (number === undefined) timer.refresh();
    else session.tell(`In Okta Verify, tap the number ${JSON.stringify(number)}`);
  };
  const timer = setTimeout(() => void poll(), pollMs);
  try {
    return await session.send({ ...request, body: { ...(request.body as object), nonce } });
  } finally {
    isOver = true;
    clearTimeout(timer);
  }
}

/** @param pollMs how often the server is asked for the number of a push challenge */
export const oktaLoginPolling = (pollMs: number): LoginMethod => ({
  ...byPassword,
  help: `${byPassword.help.trimEnd()}

  totp=<string>
      TOTP passcode. Without one, Okta sends a push notification if it requires MFA.

  provider=<string>
      Provider of the MFA factor, such as OKTA or GOOGLE.`,
  // Inherited, not spread: reading the session's `signal` changes what Ctrl-C does.
  login: <Answer extends LoginAnswer>(session: LoginSession<Answer>) =>
    byPassword.login(
      Object.create(session, {
        send: { value: (request: LoginRequest) => sendWithNonce(session, request, pollMs) },
      }) as LoginSession<Answer>,
    ),
});

export const oktaLogin = oktaLoginPolling(1000);
