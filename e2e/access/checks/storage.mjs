/** A token stores nothing where it has no rights. */
import { list, read } from '../client.mjs';
import { unwrap } from '../probes/approvals.mjs';
import { hasRightsIn } from '../probes/system.mjs';
import { COMMON_MOUNTS, ROUTES, isExecuted, requestOf } from '../routes.mjs';
import { NAMESPACES, SIBLING } from '../site.mjs';

const COMMON = ROUTES.filter(
  (route) => COMMON_MOUNTS.includes(route.mount) && isExecuted(route) && !route.name.includes('openapi'),
);
const BY_KIND = Object.groupBy(COMMON, ({ kind }) => kind);

/** The usage of an ancestor includes the caller's namespace, so only its own tokens count there. */
async function storedIn(root, namespace) {
  const tokens = (await root.send(list(`${namespace}auth/token/accessors/`))).body.data?.keys ?? [];
  if (namespace !== SIBLING) return { tokens, bytes: 0 };
  return { tokens, bytes: (await root.must(read(`${namespace}sys/quotas/usage`))).data.usage.storage_bytes };
}

/** Asks for wrapped responses, which are stored. @param {import('../plan.mjs').Scenario} scenario */
export async function checkStorage(scenario) {
  const { caller, client, root, random, report } = scenario;
  const isForeign = (namespace) =>
    !namespace.startsWith(caller.namespace) || (namespace === SIBLING && !hasRightsIn(caller, SIBLING));
  const [namespace] = random.sample([...NAMESPACES, SIBLING].filter(isForeign), 1);
  if (namespace === undefined) return;
  const requests = [
    ...['indirect', 'public', 'plain']
      .flatMap((kind) => random.sample(BY_KIND[kind], 2))
      .map((route) => requestOf(route, namespace)),
    read(`${namespace}sys/mounts`, { help: 1 }),
  ].map((request) => ({ ...request, wrap: 600 }));
  const before = await storedIn(root, namespace);
  const responses = await Promise.all(requests.map((request) => client.send(request)));
  const after = await storedIn(root, namespace);
  const isWrapped = ({ text }) => text.includes('"wrap_info":{"token":"');
  report.count('visits to a namespace without rights');
  report.check(
    after.bytes <= before.bytes && after.tokens.every((accessor) => before.tokens.includes(accessor)),
    `storage: a token stores something in ${namespace === SIBLING ? 'another tenant' : 'an ancestor'}`,
    { scenario, requests, got: responses.map((response) => (isWrapped(response) ? 'wrapped' : response.status)) },
  );
  for (const { body } of responses.filter(isWrapped)) await unwrap(scenario, body.wrap_info);
}
