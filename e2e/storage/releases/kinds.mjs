/** What the kinds of record in the `format-*.mjs` files share. */

/**
 * @typedef {import('../../harness/cluster.mjs').Cluster} Cluster
 * @typedef {object} Kind
 * @property {(cluster: Cluster, release: {format: number}) => Promise<object>} store returns what `check` needs, as JSON
 * @property {(cluster: Cluster, kept: any) => Promise<void>} check runs once on this build, and may change the data
 */

/** Nothing in frozen data may expire. */
export const CENTURY = '876000h';

/** Frozen data names the ports of its mocks. No test listens on this address, so it never reaches another's server. */
export const MOCK_HOST = '127.0.0.77';

/** @param {Cluster} cluster @param {string} token @param {string} method @param {string} path @param {object} [body] */
export const sendAs = (cluster, token, method, path, body) =>
  cluster.request(cluster.nodes[0], method, path, { token, body });

/** Reads a secret that the policy `app` grants. @param {Cluster} cluster @param {string} token */
export async function statusOfRead(cluster, token) {
  const { status } = await sendAs(cluster, token, 'GET', 'kv-v2/data/a');
  return status;
}
