import { AmbiguousKeyError } from './messages.ts';
import type { Answer, Done, Order } from './messages.ts';
import { CryptokiError } from './return-codes.ts';
import { decrypt, encrypt } from './token-cipher.ts';
import type { TokenSession } from './token-session.ts';
import { generateKey, readPublicKey, signDigest } from './token-signing.ts';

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
  process.on('message', (order: Order) => {
    let answer: Answer;
    try {
      answer = done((session ??= new TokenSession(order.access)), order);
    } catch (error) {
      const refusal = error instanceof CryptokiError ? { refusal: { call: error.call, code: error.code } } : {};
      answer = { failure: (error as Error).message, isAmbiguous: error instanceof AmbiguousKeyError, ...refusal };
    }
    process.send?.(answer);
    session?.library.release();
  });
  process.once('disconnect', () => session?.close());
}

function done(session: TokenSession, { access, work }: Order): Done {
  switch (work.kind) {
    case 'status':
      return { bytes: new Uint8Array(), token: session.status() };
    case 'login':
      session.logIn(access.pin);
      return { bytes: new Uint8Array() };
    case 'random':
      return { bytes: session.random(work.count) };
    case 'decrypt':
      return decrypt(session, work.key, work.bytes, work.own);
    case 'encrypt':
      return encrypt(session, work.key, work.bytes, work.inToken);
    case 'public-key':
      return { bytes: readPublicKey(session, work.key) };
    case 'generate':
      return { bytes: generateKey(session, work.key, work.bits) };
    case 'sign':
      return { bytes: signDigest(session, work.key, work.digest, work.scheme) };
  }
}
