/** The route table, and a request for each of its operations. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../harness/program.mjs';
import { isList } from './model/rules.mjs';

/** @typedef {{name: string,  operation: string, kind: string, mount: string, traits: string[]}} Route */

const OPERATION = /^(read|update|patch|delete|list|scan|head|get|any)(?![\w-])/;

/** @returns {Route[]} */
function readRoutes() {
  let kind;
  const lines = readFileSync(join(root, 'apps/server/src/access/route-table.txt'), 'utf8').split('\n');
  return lines.flatMap((line) => {
    kind = /^\[(.+?)\]/.exec(line)?.[1] ?? kind;
    if (/^([#[]|$)/.test(line)) return [];
    const [pattern, ...words] = line.split(' ');
    const operations = words.flatMap((word) => OPERATION.exec(word)?.[1] ?? []);
    if (operations.length === 0) throw new Error(`route-table.txt: "${line}" names no operation`);
    const traits = words.flatMap((word) => /^\+(.+)/.exec(word)?.[1] ?? []);
    const [mount] = /^(auth\/)?[^/]*/.exec(pattern);
    return operations.map((operation) => ({ name: `${pattern} ${operation}`, operation, kind, mount, traits }));
  });
}

export const ROUTES = readRoutes();

/** The mounts that every namespace of the test has. */
export const COMMON_MOUNTS = ['sys', 'identity', 'cubbyhole', 'auth/token', 'kv-v1', 'kv-v2'];

/** They share their handler with `gh`, which has the probes: only its mock needs no network namespace. */
const CLOUD_DESTINATIONS = /^sys\/sync\/destinations\/(aws-sm|azure-kv|gcp-sm)\/:name (update|patch)$/;

/** Operations that the test authorizes, and stops before their handler. */
const NOT_EXECUTED = [
  // These could connect to a default address, or let another route do so.
  /\/check(\/:name)? update$/,
  /^(?!sys|identity|kv-v2|pki|ssh|transit)(auth\/)?\w+\/(config|rotate-root)\S* update$/,
  /^(acme\/|sys\/managed-keys\/|sys\/import-job\/)\S+ update$/,
  CLOUD_DESTINATIONS,
  // These would stop or change the cluster, or the caller.
  /^sys\/(seal|step-down|rotate|rekey|generate-root|replication|storage|loggers|import-cut-over)\S* (update|delete)$/,
  /^(sys\/namespaces\/(api-lock\/lock|:path)\S*|sys\/quotas\/\S+|auth\/token\/revoke-self) update$/,
  // These take seconds.
  /^(ssh\/(config\/ca|issuers\/import\S+) update|transit\/wrapping_key read|sys\/pprof\/(profile|trace|heap|allocs) read)$/,
];

/** @param {Route} route */
export const isExecuted = ({ name, kind }) => kind === 'public' || !NOT_EXECUTED.some((pattern) => pattern.test(name));

/** Whether it stands for other requests, so that its own rule says too little. @param {Route} route */
export const needsProbe = ({ kind, name, traits }) =>
  traits.some((trait) => trait.startsWith('other-paths')) ||
  (!['plain', 'public', 'stream', 'download', 'upload'].includes(kind) && !CLOUD_DESTINATIONS.test(name)) ||
  /detailed|^(?!sys|identity|auth\/token)(auth\/)?[\w-]+\/import\//.test(name);

/** Where the handler takes `x` for an unknown path. */
const PARAMETERS = [
  [':serial', '01'],
  [/(?<=eab\/):key_id/, '00000000-0000-4000-8000-000000000000'],
  [/(?<=runtimes\/catalog\/):type/, 'container'],
  [/(?<=plugins\/\w+\/):type(?=\/| list)/, 'secret'],
  [/(?<=sync\/destinations\/):type/, 'gh'],
  [':subsystem', 'license'],
  [':tag', 'root'],
  ['pprof/:name*', 'pprof'],
];

/** With `x` for each other parameter. @param {Route} route @param {string} namespace */
export function requestOf(route, namespace) {
  const [pattern] = PARAMETERS.reduce((text, [parameter, value]) => text.replace(parameter, value), route.name).split(
    ' ',
  );
  const path = pattern.replaceAll(/:\w+[?*+]?|\{?\*\w+\}?/g, 'x') + (isList(route) ? '/' : '');
  return { operation: route.operation, path: namespace + path, isEndless: route.kind === 'stream' };
}
