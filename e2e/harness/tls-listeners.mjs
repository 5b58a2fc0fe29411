/** A listener with TLS for each node of a cluster, beside its plain one. */
import { freePort } from './program.mjs';

/**
 * @param {TestAuthority} authority issues their certificate
 * @param {number} nodes how many the cluster has
 * @returns {Promise<{settings(node): string, portOf(node): number}>} `settings` is for `Cluster.start`
 */
export async function tlsListeners(authority, nodes, moreSettings = '') {
  const { certFile, keyFile } = await authority.issue('server');
  const ports = new Map();
  for (let number = 1; number <= nodes; number++) ports.set(`node-${number}`, await freePort());
  const portOf = ({ id }) => ports.get(id);
  const settings = (node) => `
listener "tcp" {
  address       = "127.0.0.1:${portOf(node)}"
  tls_cert_file = "${certFile}"
  tls_key_file  = "${keyFile}"
  ${moreSettings}
}
`;
  return { settings, portOf };
}
