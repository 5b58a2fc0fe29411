/** Reads the server's OpenAPI document. */
import { must, startDevServer } from '../harness/cluster.mjs';

/** Mounts each built-in type under its name on a dev server, which has KV version 2 at `secret/`. */
export async function mountAllTypes(server) {
  const { data: catalog } = await must(server, 'GET', 'sys/plugins/catalog');
  for (const [kind, table] of Object.entries({ secret: 'sys/mounts', auth: 'sys/auth' })) {
    const { data: mounted } = await must(server, 'GET', table);
    for (const type of catalog[kind])
      if (!mounted[`${type}/`]) await must(server, 'POST', `${table}/${type}`, { type });
  }
}

/** The document of a server that has every built-in type mounted. */
export async function wholeDocument() {
  const server = await startDevServer();
  try {
    await mountAllTypes(server);
    return await must(server, 'GET', 'sys/internal/specs/openapi');
  } finally {
    await server.stop();
  }
}

/** The operations of a path item by method, with `LIST` and `SCAN` apart from the `GET` that serves them. */
export function operationsOf({ get, head, post, patch, delete: remove }) {
  const flag = get?.parameters?.find(({ name, required }) => required && (name === 'list' || name === 'scan'));
  const reads = Object.entries(get ? (get['x-coffer-operations'] ?? { [flag?.name ?? 'read']: get }) : {});
  return new Map([
    ...reads.map(([name, own]) => [
      name === 'read' ? 'GET' : name.toUpperCase(),
      { parameters: get.parameters, ...own },
    ]),
    ...Object.entries({ HEAD: head, POST: post, PATCH: patch, DELETE: remove }).filter(([, operation]) => operation),
  ]);
}

/** The media types of an operation's success; undefined if it declares no response. */
export const contentOf = (operation) => operation.responses[200]?.content;

/** The name of the component that a schema refers to. */
export const nameOf = (schema) => schema?.$ref?.split('/').at(-1);

/** The name of the schema of an operation's JSON response, if it has one. */
export const resultOf = (operation) => nameOf(contentOf(operation)?.['application/json']?.schema);

/** Whether a write with this result may return no body. */
export function mayBeEmpty({ components }, result) {
  const { data } = components.schemas[result].allOf?.[1].properties ?? {};
  return result === 'EmptyResult' || Boolean(data?.nullable && (data.properties ?? data.additionalProperties));
}
