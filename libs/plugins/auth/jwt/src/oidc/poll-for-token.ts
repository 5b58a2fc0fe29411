import { setTimeout as wait } from 'node:timers/promises';
import type { LoginAnswer, LoginSession } from '@coffer/login-method';

/** Asks the server again and again whether a login is complete (RFC 8628, section 3.5). @throws what the server says */
export async function pollForToken<Answer extends LoginAnswer>(
  { path, send }: LoginSession<Answer>,
  body: Readonly<Record<string, unknown>>,
  intervalSeconds: number,
  signal: AbortSignal,
): Promise<Answer | undefined> {
  for (let seconds = intervalSeconds || 5; ;) {
    await wait(seconds * 1000, undefined, { signal }).catch(() => {
      throw signal.reason as Error;
    });
    try {
      return await send({ method: 'PUT', path: `auth/${path}/oidc/poll`, body });
    } catch (error) {
      const [reason] = (error as { readonly errors?: readonly string[] }).errors ?? [];
      if (reason === 'slow_down') seconds *= 2;
      else if (reason !== 'authorization_pending') throw error;
    }
  }
}
