import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { shownCertificates } from '@coffer/handshakes';

/** Authorities need two or three. */
export const CERTIFICATES_MAX = 10;

/** Each is read once a connection. */
const shown = new WeakMap<Socket, readonly string[]>();

/**
 * The certificate of the client and those above it, in the form of `Connection.clientCertificates`.
 *
 * @returns undefined where the client showed none
 */
export function certificatesOf(socket: Socket): readonly string[] | undefined {
  if (!(socket instanceof TLSSocket)) return undefined;
  let found = shown.get(socket);
  if (!found) {
    const certificates = shownCertificates(socket).slice(0, CERTIFICATES_MAX);
    shown.set(socket, (found = certificates.map(({ raw }) => raw.toString('base64'))));
  }
  return found.length > 0 ? found : undefined;
}

const serials = new WeakMap<Socket, string>();

/** In the form of `Connection.certificateSerial`. Only for a listener that verifies certificates. */
export function certificateSerialOf(socket: Socket): string | undefined {
  const known = serials.get(socket);
  if (known !== undefined) return known;
  const [certificate] = certificatesOf(socket) ?? [];
  if (certificate === undefined) return undefined;
  const { serialNumber } = new X509Certificate(Buffer.from(certificate, 'base64'));
  // Some authorities write negative ones, against RFC 5280.
  const serial = serialNumber.replace(/[\dA-F]+/i, (digits) => BigInt(`0x${digits}`).toString());
  serials.set(socket, serial);
  return serial;
}

/** Whether the handshake was from a time when no certificates were wanted. */
export function wasNeverAsked(socket: Socket): boolean {
  // A client that was asked and has none is not authorized for that reason.
  return socket instanceof TLSSocket && !socket.authorized && !socket.authorizationError;
}
