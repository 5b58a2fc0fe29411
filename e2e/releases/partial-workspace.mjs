/** Applies as much of a Terraform configuration as 851e0565 accepts. That release predates support for the provider. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { Workspace } from '../vault/terraform/workspace.mjs';

/** @returns {string[]} the addresses of the resources that were created without an error */
export function createdIn({ state }) {
  return state.resources
    .filter(({ mode }) => mode === 'managed')
    .flatMap(({ type, name, instances }) =>
      instances
        .filter(({ status }) => status !== 'tainted')
        .map(({ index_key: key }) => `${type}.${name}${key === undefined ? '' : `[${JSON.stringify(key)}]`}`),
    );
}

/** Its plans cover what was created. */
export class PartialWorkspace extends Workspace {
  run(command, ...args) {
    const targets = command === 'plan' ? createdIn(this).map((address) => `-target=${address}`) : [];
    return super.run(command, ...targets, ...args);
  }
}

/** The provider reads an auth method at `sys/mounts/auth/PATH`, which the release has only as `sys/auth/PATH`. */
async function startProxy(url) {
  const proxy = createServer((incoming, outgoing) => {
    const path = incoming.url.replace('/sys/mounts/auth/', '/sys/auth/');
    const options = { method: incoming.method, headers: incoming.headers, agent: false };
    const forwarded = request(url + path, options, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
    );
    incoming.pipe(forwarded).on('error', (error) => outgoing.destroy(error));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return proxy;
}

/** The provider crashes on the release's response for an InfluxDB connection. */
function removeInfluxdb(directory) {
  const file = join(directory, 'databases.tf');
  const blocks = readFileSync(file, 'utf8').split(/(?<=^\}\n)/m);
  writeFileSync(file, blocks.filter((block) => !/connection(" "|\.)metrics\b/.test(block)).join(''));
}

/** Makes later plans ignore the attributes that the release did not store or read back. @returns {string[]} those */
function ignoreChanges(directory, plan) {
  const attributes = plan.flatMap(({ address, altered }) =>
    altered
      .filter(({ after }) => after !== undefined)
      .map(({ attribute }) => `${address.split('[')[0]}.${attribute.split('.')[0]}`),
  );
  const ignored = [...new Set(attributes)];
  const resource = {};
  for (const [type, name, attribute] of ignored.map((each) => each.split('.'))) {
    resource[type] ??= {};
    resource[type][name] ??= { lifecycle: { ignore_changes: [] } };
    resource[type][name].lifecycle.ignore_changes.push(attribute);
  }
  writeFileSync(join(directory, 'override.tf.json'), JSON.stringify({ resource }));
  return ignored;
}

/** @param {(text: string) => void} report gets what was left out */
export async function applyPartly(directory, { url, token }, report) {
  await using proxy = await startProxy(url);
  const workspace = new PartialWorkspace(directory, { url: `http://127.0.0.1:${proxy.address().port}`, token });
  removeInfluxdb(directory);
  try {
    await workspace.apply();
  } catch (error) {
    const rejected = [...error.message.matchAll(/(?:^ +with|applying changes to)\s(\S+),/gm)].map(
      ([, address]) => address,
    );
    if (rejected.length === 0 || error.message.includes('plugin crashed')) throw error;
    report(`${rejected.length} rejected by the release: ${rejected.join(' ')}`);
  }
  const ignored = ignoreChanges(directory, await workspace.plan());
  report(`${ignored.length} attributes differ before the upgrade, and are ignored: ${ignored.join(' ')}`);
}
