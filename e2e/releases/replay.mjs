/** Sends the requests of a release's conversations, as git history has them, to a development server. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { startDevServer } from '../harness/cluster.mjs';
import { differences, filesBelow, isWording } from '../conformance/placeholders.mjs';
import { parse, run } from '../conformance/replay.mjs';
import { SERVICES } from '../conformance/services.mjs';
import { extract } from './releases.mjs';
import { fieldsOf } from './responses.mjs';

async function replayFile(name, text, server, variables) {
  const responses = [];
  const context = { name, addr: server.url, token: server.token, variables };
  await run(parse(text), context, (step, status, normalised, headers, body) => {
    const recorded = step.expected === undefined ? undefined : JSON.parse(step.expected);
    const deviations = [...differences(recorded, normalised, []), ...differences(step.shown, headers, [])];
    responses.push({
      step: `${name}:${step.line}`,
      method: step.method,
      path: step.path,
      status,
      mountType: body?.mount_type,
      fields: fieldsOf(body, variables),
      deviations: deviations.filter((deviation) => !deviation.further && !isWording(deviation)),
    });
  });
  return responses;
}

/**
 * @param {object} options of `startDevServer`; by default it runs this build
 * @returns {Promise<object[]>} for each request the status, the types of the fields, and the values that deviate from
 *   the recorded ones
 */
export async function replayRequestsOf(release, options) {
  await using stack = new AsyncDisposableStack();
  const scratch = mkdtempSync(join(tmpdir(), 'coffer-requests-'));
  stack.defer(() => rmSync(scratch, { recursive: true }));
  extract(release, scratch, ['e2e/conformance']);
  const variables = { audit_dir: scratch };
  for (const [name, start] of Object.entries(SERVICES)) {
    const service = await start(join(scratch, 'e2e/conformance'));
    stack.defer(service.stop);
    variables[name] = service.address;
  }
  const server = await startDevServer(options);
  stack.defer(server.stop);
  const directory = join(scratch, 'e2e/conformance/conversations');
  const responses = [];
  for (const file of filesBelow(directory, '.txt'))
    responses.push(await replayFile(relative(directory, file), readFileSync(file, 'utf8'), server, { ...variables }));
  return responses.flat();
}
