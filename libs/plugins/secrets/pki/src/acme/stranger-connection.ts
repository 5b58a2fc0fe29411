import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { connectToOutside } from '@coffer/handshakes';
import { connectOutside } from '@coffer/sdk';

/** Why a server could not be asked, in one line, and without its address. */
export function reasonOf(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return 'timed out waiting for a response';
  // Messages of the system name the address, and OpenSSL's its own files.
  const { reason, syscall, code, message } = error as NodeJS.ErrnoException & { readonly reason?: string };
  return reason ?? (syscall !== undefined && code !== undefined ? `${syscall} ${code}` : message);
}

export interface Target {
  readonly address: string;
  readonly port: number;
  readonly signal: AbortSignal;
}

/** A connection that ends with the signal. */
export function connectPlain({ address, port, signal }: Target): Socket {
  const socket = connectOutside({ host: address, port });
  const end = (): void => void socket.destroy(signal.reason as Error);
  if (signal.aborted) end();
  else signal.addEventListener('abort', end, { once: true });
  socket.once('close', () => signal.removeEventListener('abort', end));
  return socket;
}

/** TLS with a server whose certificate nobody trusts. */
export function connectSecure(target: Target, serverName: string, protocols: readonly string[]): TLSSocket {
  const options = {
    socket: connectPlain(target),
    ...(serverName === '' ? {} : { servername: serverName }),
    ALPNProtocols: [...protocols],
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2' as const,
  };
  return connectToOutside(options);
}
