import type { Answer, Done, Order, Work } from './messages.ts';
import { CryptokiError } from './return-codes.ts';
import { decrypt, encrypt } from './token-cipher.ts';
import type { TokenSession } from './token-session.ts';

/** Where a process finds `serveToken`. */
export const TOKEN_PROGRAM = import.meta.url;

const PR_SET_PDEATHSIG = 1;
const SIGKILL = 9;

/** What the process of a PKCS #11 library does: one order after the other, until the server lets go of it. */
export async function serveToken(): Promise<void> {
  // The server imports this file for its address, and loads no compiled code by that.
  const [{ TokenSession }, { default: koffi }] = await Promise.all([import('./token-session.ts'), import('koffi')]);
  // A process that hangs in the library would outlive a server that is killed.
  if (process.platform === 'linux') koffi.load(null).func('int prctl(int, unsigned long)')(PR_SET_PDEATHSIG, SIGKILL);
  let session: TokenSession | undefined;
  process.on('message', ({ access, work }: Order) => {
    let answer: Answer;
    try {
      answer = done((session ??= new TokenSession(access)), work);
    } catch (error) {
      const refusal = error instanceof CryptokiError ? { refusal: { call: error.call, code: error.code } } : {};
      answer = { failure: (error as Error).message, ...refusal };
    }
    process.send?.(answer);
    session?.library.release();
  });
  process.once('disconnect', () => session?.close());
}

function done(session: TokenSession, work: Work): Done {
  if (work.kind === 'random') return { bytes: session.random(work.count) };
  if (work.kind === 'decrypt') return decrypt(session, work.key, work.bytes, work.own);
  return encrypt(session, work.key, work.bytes, work.inToken);
}
