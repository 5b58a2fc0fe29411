/** A TLS-terminating load balancer that records requests. It never retries: that is left to the client under test. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:https';

/**
 * @param {{certFile: string, keyFile: string}} certificate
 * @param {(count: number) => string | undefined} backend the URL for the next request, or none for a 503
 * @returns `requests` has a line for each, such as `200 /v1/sys/health` or `reset /v1/sys/health`
 */
export async function startLoadBalancer({ certFile, keyFile }, backend) {
  const requests = [];
  const server = createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, (incoming, response) => {
    const { url, method, headers } = incoming;
    const target = backend(requests.length);
    if (!target) {
      requests.push(`503 ${url}`);
      response.writeHead(503).end('<html>No server is available</html>');
      return;
    }
    const reset = () => {
      requests.push(`reset ${url}`);
      response.destroy();
    };
    const outgoing = request(target + url, { method, headers, agent: false }, (upstream) => {
      requests.push(`${upstream.statusCode} ${url}`);
      upstream.on('error', reset).pipe(response.writeHead(upstream.statusCode, upstream.headers));
    });
    incoming.pipe(outgoing.on('error', reset));
  });
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const stop = () => server.close().closeAllConnections();
  return { url: `https://127.0.0.1:${server.address().port}`, requests, stop };
}
