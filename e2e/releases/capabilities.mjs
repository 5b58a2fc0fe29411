/** What each stored token of a cluster may do, on paths in and around the rules of all its policies. */
import assert from 'node:assert/strict';

async function list(cluster, path) {
  const { status, body } = await cluster.request(await cluster.active(), 'LIST', path);
  assert.ok([200, 404].includes(status), `${path}: ${status} ${JSON.stringify(body)}`);
  return body.data?.keys ?? [];
}

async function* namespacesOf(cluster, parent = '') {
  yield parent;
  for (const child of await list(cluster, `${parent}sys/namespaces`)) yield* namespacesOf(cluster, parent + child);
}

const policiesOf = async (cluster, namespace) =>
  (await list(cluster, `${namespace}sys/policies/acl`)).filter((name) => name !== 'root');

/** A path that the rule matches, one below it, and all above it, with and without a trailing slash. */
function pathsAround(rule) {
  const segments = [
    ...rule
      .replace(/\{\{.*?\}\}|[+*]/g, 'x')
      .split('/')
      .filter(Boolean),
    'x',
  ];
  return segments.map((_, index) => segments.slice(0, index + 1).join('/')).flatMap((path) => [path, `${path}/`]);
}

/** So that no policy goes unchecked: a token for each, and one for all of a namespace. */
export async function createTokenPerPolicy(cluster) {
  for await (const namespace of namespacesOf(cluster)) {
    const names = await policiesOf(cluster, namespace);
    for (const policies of [...names.map((name) => [name]), names])
      await cluster.must('POST', `${namespace}auth/token/create`, { policies });
  }
}

/** @returns {Promise<{namespace: string, accessor: string, paths: string[]}[]>} */
export async function storedTokens(cluster) {
  const tokens = [];
  for await (const namespace of namespacesOf(cluster)) {
    const rules = [];
    for (const name of await policiesOf(cluster, namespace)) {
      const { policy } = (await cluster.must('GET', `${namespace}sys/policies/acl/${name}`)).data;
      rules.push(...policy.matchAll(/path\s+"(.*?)"/g).map(([, rule]) => rule));
    }
    const paths = [...new Set(rules.flatMap(pathsAround))];
    for (const accessor of await list(cluster, `${namespace}auth/token/accessors`))
      tokens.push({ namespace, accessor, paths });
  }
  return tokens;
}

/** @returns {Promise<Record<string, string>>} by accessor and path */
export async function capabilitiesOf(cluster, tokens) {
  const found = {};
  for (const { namespace, accessor, paths } of tokens) {
    const { data } = await cluster.must('POST', `${namespace}sys/capabilities-accessor`, { accessor, paths });
    for (const path of paths) found[`${accessor} ${namespace}${path}`] = data[path].toSorted().join();
  }
  return found;
}
