import { traceMarker } from './call-trace.ts';
import type { Tracer } from './cryptoki.ts';
import { AmbiguousKeyError, FinalTryError, LoginBusyError, LoginRequiredError } from './messages.ts';
import type { Answer, Done, Failed, Order } from './messages.ts';
import { CryptokiError } from './return-codes.ts';
import { decrypt, encrypt } from './token-cipher.ts';
import type { TokenSession } from './token-session.ts';
import { destroyKey, generateKey, readPublicKey, signDigest } from './token-signing.ts';

/** Where a process finds `serveToken`. */
export const TOKEN_PROGRAM = import.meta.url;

const PR_SET_PDEATHSIG = 1;
const SIGKILL = 9;

/** What the process of a PKCS #11 library does: one order after the other, until the server lets go of it. */
export async function serveToken(isTraced: boolean): Promise<void> {
  // The server imports this file for its address, and loads no compiled code by that.
  const [{ TokenSession }, { default: koffi }] = await Promise.all([import('./token-session.ts'), import('koffi')]);
  // A process that hangs in the library would outlive a server that is killed.
  if (process.platform === 'linux') koffi.load(null).func('int prctl(int, unsigned long)')(PR_SET_PDEATHSIG, SIGKILL);
  const trace = isTraced ? await traceToStdout() : undefined;
  const { hideNodeSymbols } = await import('./hide-node-symbols.ts');
  let warning: string | undefined;
  let isFirstOrder = true;
  let session: TokenSession | undefined;
  process.on('message', (order: Order) => {
    let answer: Answer;
    if (isFirstOrder && process.platform === 'linux' && order.access.hidesNodeSymbols !== false)
      warning = isolateLibrary(hideNodeSymbols);
    isFirstOrder = false;
    try {
      session ??= new TokenSession(order.access, trace);
      session.mayLogIn = order.mayLogIn ?? false;
      answer = { warning, ...done(session, order) };
    } catch (error) {
      answer = failed(error as Error);
    }
    process.send?.(answer);
    session?.library.release();
  });
  process.once('disconnect', () => session?.close());
}

/** @returns a warning if it fails: most libraries work nevertheless */
function isolateLibrary(hideNodeSymbols: () => void): string | undefined {
  try {
    hideNodeSymbols();
    return undefined;
  } catch (error) {
    return `the PKCS#11 library may use Node's OpenSSL instead of its own: ${(error as Error).message}`;
  }
}

/** Merges stderr and the markers of all calls into stdout, in their order. */
async function traceToStdout(): Promise<Tracer> {
  const libc = (await import('koffi')).default.load(null);
  const [flush, write] = [libc.func('int fflush(void *)'), libc.func('long write(int, void *, size_t)')];
  libc.func('int dup2(int, int)')(1, 2);
  return (name, result) => {
    const marker = Buffer.from(traceMarker(name, result));
    flush(null);
    write(1, marker, marker.length);
  };
}

function failed(error: Error): Failed {
  const isRefusal = error instanceof CryptokiError || error instanceof FinalTryError;
  return {
    failure: error.message,
    isAmbiguous: error instanceof AmbiguousKeyError,
    needsLogin: error instanceof LoginRequiredError,
    isUnattempted: error instanceof FinalTryError || error instanceof LoginBusyError,
    ...(isRefusal && { refusal: { call: error.call, code: error.code } }),
  };
}

function done(session: TokenSession, { work }: Order): Done {
  switch (work.kind) {
    case 'status':
      return { bytes: new Uint8Array(), token: session.status() };
    case 'login':
      return { bytes: new Uint8Array(), warning: session.logIn(work.isExclusive) };
    case 'random':
      return { bytes: session.random(work.count) };
    case 'decrypt':
      return decrypt(session, work.key, work.bytes, work.own);
    case 'encrypt':
      return encrypt(session, work.key, work.bytes, work.inToken);
    case 'public-key':
      return { bytes: readPublicKey(session, work.key) };
    case 'generate':
      return { bytes: generateKey(session, work.key, work.bits, work.temporary) };
    case 'destroy':
      destroyKey(session, work.key);
      return { bytes: new Uint8Array() };
    case 'sign':
      return { bytes: signDigest(session, work.key, work.digest, work.scheme) };
  }
}
