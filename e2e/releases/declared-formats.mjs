/** Reads the `sinceFormat` declarations of this build from a server that has each type mounted under its name. */
import { mountAllTypes, routesOf } from '../../apps/server/dist/access/routes.fixture.js';
import { TestServer } from '../../apps/server/dist/access/test-server.fixture.js';
import { formatRulesOf } from '../../libs/core/pipeline/dist/index.js';
import { ROOT_NAMESPACE } from '../../libs/sdk/sdk/dist/index.js';

function rulesOf({ name, declared }) {
  const [pattern] = name.split(' ');
  const ofPath = formatRulesOf(declared.sinceFormat).map(({ format }) => ({ pattern, format }));
  const ofFields = Object.entries(declared.fields).flatMap(([key, { sinceFormat }]) =>
    formatRulesOf(sinceFormat).map(({ format, member, value }) => {
      const field = member ? `${key}.${member}` : key;
      return { pattern, format, field, values: value };
    }),
  );
  return [...ofPath, ...ofFields];
}

/** @returns {Promise<{ pattern: string, format: number, field?: string, values?: RegExp }[]>} */
export async function declaredFormats() {
  const server = await TestServer.start();
  try {
    await mountAllTypes(server, '');
    return routesOf(server, ROOT_NAMESPACE).flatMap(rulesOf);
  } finally {
    await server.stop();
  }
}
