#!/usr/bin/env node
/**
 * Replays the recorded conversations and transcripts against this program: on a development server, and, for some, on a
 * standby of a cluster of three. Every conversation is replayed; `parts.json` says the rest:
 *
 *   standby         conversations that are replayed through a standby as well; outside long runs, the first of each folder
 *   transcripts     sessions of the command line; `known` names steps (by their line) that are known to differ, and why
 *   leftOut         transcripts for which the program has no part yet, and why
 *
 * What a file needs beside the program (`# needs: postgres`) is started for it, with what `services/` says.
 *
 * Fails when a step differs that is not listed, when a listed step does not differ any more, and when a file is in no
 * list: nothing is left out silently. The last line is "N passed, N failed".
 *
 *   run.mjs [--only TEXT]   only files whose name contains the text (the lists are not checked then)
 *           [--part NAME]   only one of the parts, which can run side by side: server, services, standby, commands
 *           [--record]      writes Vault's responses into the conversations, and Coffer's into steps marked `differs`
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Cluster, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { resultOf, wholeDocument } from '../openapi/document.mjs';
import { responseValidator } from '../openapi/validate.mjs';
import { coffer, node } from '../harness/program.mjs';
import { skipWithout, startVault, vault } from '../vault/programs.mjs';
import { filesBelow } from './placeholders.mjs';
import { replay } from './replay.mjs';
import { routeFinder } from './routes.mjs';
import { SERVICES } from './services.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const parts = JSON.parse(readFileSync(join(here, 'parts.json'), 'utf8'));
const conversationFiles = filesBelow(join(here, 'conversations'), '.txt').map((path) =>
  relative(join(here, 'conversations'), path),
);
const {
  values: { only, part: wanted, record },
} = parseArgs({ options: { only: { type: 'string' }, part: { type: 'string' }, record: { type: 'boolean' } } });

let passed = 0;
let failed = 0;

function fail(text) {
  failed++;
  console.log(`FAILED ${text}`);
}

/** What differs in a file, by the lines of its steps. @returns {Map<string, string[]>} */
function differencesOf(file, said) {
  const differing = new Map();
  for (const line of said) {
    const [, name, number] = line.match(/^(\S+?):(\d+): /) ?? [];
    if (name === basename(file)) differing.set(number, [...(differing.get(number) ?? []), line]);
  }
  return differing;
}

/** @returns {Promise<{differing: Map<string, string[]>, passed: number, failed: number, broken?: string}>} */
async function replayConversation(file, server) {
  const said = [];
  const options = { command: 'check', ...server };
  const { passed, failed, skipped } = await replay(join(here, 'conversations', file), options, (line) =>
    said.push(line),
  );
  const result = { differing: differencesOf(file, said), passed, failed };
  return skipped > 0 ? { ...result, broken: said.join('\n') } : result;
}

/** Runs the commands in a process of their own. @returns as `replayConversation` */
async function replayTranscript(file, { addr, token }) {
  const args = ['check', '--program', coffer, '--addr', addr, '--token', token, join(here, 'transcripts', file)];
  const child = spawn(node, [join(here, 'cli.mjs'), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...cleanEnvironment(), PATH: `${dirname(node)}:${process.env.PATH}` },
  });
  const out = [];
  child.stdout.on('data', (data) => out.push(data));
  child.stderr.on('data', (data) => out.push(data));
  await new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', resolve);
  });
  const text = Buffer.concat(out).toString();
  const counts = text.match(/^(\d+) passed, (\d+) failed$/m);
  if (!counts) return { differing: new Map(), passed: 0, failed: 0, broken: text.slice(-2000) };
  return { differing: differencesOf(file, text.split('\n')), passed: Number(counts[1]), failed: Number(counts[2]) };
}

/** One file, judged by what is known of it. */
async function judge(title, play, part, server) {
  const { file, known = {} } = typeof part === 'string' ? { file: part } : part;
  const result = await play(file, server);
  if (result.broken !== undefined) return fail(`${title} ${file}: the replay broke off:\n${result.broken}`);
  passed += result.passed;
  const listed = new Map(Object.entries(known).flatMap(([lines, why]) => lines.split(' ').map((line) => [line, why])));
  for (const [line, differences] of result.differing) {
    if (!listed.has(line)) fail(`${title} ${differences.join('\n    ')}`);
  }
  // what was not told apart by its line has failed as well
  if (result.failed > result.differing.size)
    fail(`${title} ${file}: ${result.failed} steps differ, ${result.differing.size} are named`);
  for (const [line, why] of listed) {
    if (!result.differing.has(line))
      fail(`${title} ${file}:${line} does not differ any more: strike it from parts.json`);
    else console.log(`known difference ${title} ${file}:${line}: ${why}`);
  }
}

/** Each recorded file must be in a list. */
function checkLists(folder, ending, listed, leftOut) {
  const names = new Set(listed.map((part) => (typeof part === 'string' ? part : part.file)));
  for (const path of filesBelow(join(here, folder), ending)) {
    const file = relative(join(here, folder), path);
    const isLeftOut = Object.keys(leftOut).some((name) => file === name || file.startsWith(`${name}/`));
    if (names.has(file) === isLeftOut)
      fail(`${folder}/${file} must be in one list of parts.json, to replay it or to leave it out`);
    names.delete(file);
  }
  for (const name of names) fail(`${folder}/${name} is listed in parts.json, but there is no such file`);
  for (const [name, why] of Object.entries(leftOut)) {
    if (!existsSync(join(here, folder, name)))
      fail(`${folder}/${name} is left out by parts.json, but there is no such file`);
    else console.log(`skipped ${folder}/${name}: ${why}`);
  }
}

const chosen = (list) =>
  only === undefined ? list : list.filter((part) => (typeof part === 'string' ? part : part.file).includes(only));

const pathOf = (file) => join(here, 'conversations', file);

/** @returns {string[]} of a conversation: names of services */
function needsOf(part) {
  const text = readFileSync(pathOf(part), 'utf8');
  const names = text.match(/^# needs: (.*)$/m)?.[1].split(/[\s,]+/) ?? [];
  return names.filter((name) => Object.hasOwn(SERVICES, name));
}

const scratch = mkdtempSync(join(tmpdir(), 'coffer-conformance-'));
const services = new Map();

/** Starts what the conversations need. @returns {Promise<Record<string, string>>} the folder for audit files, and the address of each service */
async function variablesFor(conversations) {
  for (const name of new Set(conversations.flatMap(needsOf)))
    if (!services.has(name)) services.set(name, await SERVICES[name](here));
  const addresses = [...services].map(([name, { address }]) => [name, address]);
  return { audit_dir: scratch, ...Object.fromEntries(addresses) };
}

let validated = 0;

/** For each conversation, a check of its successful responses against their declarations. */
async function declarationCheck() {
  const document = await wholeDocument();
  const [routesOf, validate] = [routeFinder(document), responseValidator(document)];
  return (conversation) => {
    const routes = routesOf(conversation);
    return (step, status, body) => {
      const { operation } = routes.get(step) ?? {};
      if (!operation || !resultOf(operation) || status !== step.status) return [];
      validated++;
      return validate(operation, body);
    };
  };
}

/** The conversations that need a service, or all others, on one development server. */
async function replayOnServer(withServices) {
  if (only === undefined) checkLists('transcripts', '.cli', parts.transcripts, parts.leftOut.transcripts);
  const conversations = chosen(conversationFiles).filter((file) => needsOf(file).length > 0 === withServices);
  if (conversations.length === 0) return;
  const variables = await variablesFor(conversations);
  const server = await startDevServer();
  try {
    const its = { addr: server.url, token: 'root', variables, declarations: await declarationCheck() };
    for (const part of conversations) await judge('dev', replayConversation, part, its);
    console.log(`${validated} responses checked against their declarations`);
    if (only === undefined && !withServices && validated < passed / 2)
      fail('most steps should have a declared response: see routes.mjs');
  } finally {
    await server.stop();
  }
}

async function replayOnStandby() {
  const firstOfEachFolder = [...Map.groupBy(parts.standby, dirname).values()].map(([first]) => first);
  const standby = isLong || only !== undefined ? chosen(parts.standby) : firstOfEachFolder;
  if (standby.length === 0) return;
  const variables = await variablesFor(standby);
  const cluster = await Cluster.start({ nodes: 3 });
  try {
    const { status } = await cluster.request(cluster.nodes[0], 'POST', 'sys/mounts/secret', {
      body: { type: 'kv', options: { version: '2' }, description: 'key/value secret storage' },
    });
    if (status !== 204) throw new Error(`mounting secret/ answered ${status}`);
    const [follower] = await cluster.standbys();
    // As on a development server, where the display name of the root token is "token".
    const { auth } = await cluster.must('POST', 'auth/token/create-orphan', { policies: ['root'] });
    const its = { addr: follower.url, token: auth.client_token, variables };
    for (const part of standby) await judge('standby', replayConversation, part, its);
  } finally {
    await cluster.stop();
  }
}

async function replayCommands() {
  for (const part of chosen(parts.transcripts)) {
    // fresh for each: what one leaves behind must not decide about the next
    const fresh = await startDevServer();
    try {
      await judge('cli', replayTranscript, part, { addr: fresh.url, token: 'root' });
    } finally {
      await fresh.stop();
    }
  }
}

/** Runs `command` of replay.mjs on the conversations, with a server and services of its own. */
async function recordFrom(start, command, conversations) {
  if (conversations.length === 0) return;
  const variables = await variablesFor(conversations);
  const server = await start();
  try {
    for (const part of conversations)
      await replay(pathOf(part), { command, addr: server.url, token: 'root', variables });
  } finally {
    await server.stop();
    await stopServices();
  }
}

async function recordAll() {
  const reason = skipWithout(vault);
  if (reason) throw new Error(`--record ${reason}`);
  const having = (pattern) => (part) => pattern.test(readFileSync(pathOf(part), 'utf8'));
  const conversations = chosen(conversationFiles).filter((part) => !having(/^# Not from Vault: ./m)(part));
  await recordFrom(startVault, 'record', conversations);
  await recordFrom(startDevServer, 'record-differences', conversations.filter(having(/^differs: /m)));
}

async function stopServices() {
  for (const service of services.values()) await service.stop();
  services.clear();
}

const PARTS = {
  server: () => replayOnServer(false),
  services: () => replayOnServer(true),
  standby: replayOnStandby,
  commands: replayCommands,
};
if (wanted !== undefined && !(wanted in PARTS))
  throw new Error(`--part: expected one of ${Object.keys(PARTS).join(', ')}`);
try {
  if (record) await recordAll();
  else for (const [name, play] of Object.entries(PARTS)) if (wanted === undefined || wanted === name) await play();
} finally {
  await stopServices();
  rmSync(scratch, { recursive: true, force: true });
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed > 0 || (passed === 0 && !record) ? 1 : 0;
