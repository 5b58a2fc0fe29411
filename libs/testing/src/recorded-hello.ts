import { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import type { SecureVersion } from 'node:tls';

/** What a TLS client sends first. */
export function recordHello(
  servername = 'a',
  ecdhCurve = 'auto',
  maxVersion: SecureVersion = 'TLSv1.3',
): Promise<Buffer> {
  return new Promise((resolve) => {
    const wire = new Duplex({ read: () => undefined, write: (hello: Buffer) => resolve(hello) });
    connect({ socket: wire, servername, ecdhCurve, maxVersion }).on('error', () => undefined);
  });
}
