/** Backups by the API, as clients take them. */
import assert from 'node:assert/strict';

export async function save(cluster, node) {
  const response = await fetch(`${node.url}/v1/sys/storage/raft/snapshot`, {
    headers: { 'X-Vault-Token': cluster.token },
    redirect: 'manual',
  });
  const bytes = Buffer.from(await response.arrayBuffer());
  assert.equal(response.status, 200, bytes.toString('latin1', 0, 500));
  return bytes;
}

export async function restore(cluster, node, archive, options = {}) {
  const { force = false, query = '', token = cluster.token, headers } = options;
  const response = await fetch(`${node.url}/v1/sys/storage/raft/snapshot${force ? '-force' : ''}${query}`, {
    method: 'POST',
    headers: { 'X-Vault-Token': token, ...headers },
    body: archive,
    redirect: 'manual',
    signal: AbortSignal.timeout(60_000),
  });
  return { status: response.status, text: await response.text() };
}
