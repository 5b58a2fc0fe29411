/** Shows the proofs of ACME clients that have no servers of their own: they write files, and these are served. */
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, join } from 'node:path';
import { createSecureContext, createServer as createTlsServer } from 'node:tls';

/**
 * Listens where challenges of a kind come: `http-01` gets the file that is named as its token, `tls-alpn-01` the files
 * `NAME.crt.pem` and `NAME.key.pem`. The name server answers `dns-01`.
 *
 * @returns what ends it
 */
export async function showProofs(kind, host, folder) {
  if (kind === 'dns-01') return () => undefined;
  const read = (name) => readFileSync(join(folder, name));
  const files = (request, response) => {
    const token = basename(request.url);
    if (existsSync(join(folder, token))) response.end(read(token));
    else response.writeHead(404).end();
  };
  const SNICallback = (name, done) =>
    done(null, createSecureContext({ cert: read(`${name}.crt.pem`), key: read(`${name}.key.pem`) }));
  const server =
    kind === 'http-01'
      ? createServer(files).listen(80, host)
      : createTlsServer({ ALPNProtocols: ['acme-tls/1'], SNICallback }, (socket) => socket.end()).listen(443, host);
  await once(server, 'listening');
  return () => new Promise((resolve) => server.close(resolve));
}
