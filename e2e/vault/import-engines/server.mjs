import { Cluster } from '../../harness/cluster.mjs';

/** Starts one node with Raft storage. `read` and `write` return the response body, and reject on an error status. */
export async function startServer(options = {}) {
  const cluster = await Cluster.start({ nodes: 1, ...options });
  const [node] = cluster.nodes;
  const write = (path, body = {}) => cluster.must('POST', path, body);
  return {
    cluster,
    url: node.url,
    write,
    read: (path) => cluster.must('GET', path),
    mount: (path, type = path, more = {}) => write(`sys/mounts/${path}`, { type, ...more }),
    request: (method, path, body, token = cluster.token) => cluster.request(node, method, path, { body, token }),
  };
}
