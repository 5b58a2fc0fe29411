/** A processor profile of a server that was started with `INSPECTED`: what its loop did, function by function. */
import { writeFileSync } from 'node:fs';
import { eventually } from '../harness/program.mjs';

/** Goes before a server's command: its debugger listens on the loopback address, on a port that its log tells. */
export const INSPECTED = ['env', 'COFFER_NODE_OPTIONS=--inspect=127.0.0.1:0'];
const SHOWN = 15;

/**
 * Begins to profile.
 *
 * @param {{log: string}} server a process whose log tells where its debugger is
 * @returns {Promise<{end(file: string): Promise<string[]>}>} `end` writes the profile for a browser's or an editor's viewer, and
 *   returns a line for each of the functions that took most time themselves
 */
export async function profile(server) {
  const url = await eventually('a debugger', async () => /Debugger listening on (ws:\S+)/.exec(server.log)?.[1]);
  const socket = new WebSocket(url);
  await new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = () => reject(new Error(`no debugger at ${url}`));
  });
  const waiting = new Map();
  // a server that ends takes its answers along
  socket.onclose = () => {
    for (const resolve of waiting.values()) resolve(undefined);
  };
  socket.onmessage = ({ data }) => {
    const { id, result } = JSON.parse(data);
    waiting.get(id)?.(result);
  };
  let count = 0;
  const tell = (method, params) =>
    new Promise((resolve) => {
      const id = ++count;
      waiting.set(id, resolve);
      socket.send(JSON.stringify({ id, method, params }));
    });
  await tell('Profiler.enable');
  await tell('Profiler.setSamplingInterval', { interval: 1000 });
  await tell('Profiler.start');
  return {
    async end(file) {
      const found = socket.readyState === WebSocket.OPEN ? (await tell('Profiler.stop'))?.profile : undefined;
      if (!found) return ['the server ended, and its profile with it'];
      socket.close();
      writeFileSync(file, JSON.stringify(found));
      return busiest(found);
    },
  };
}

function busiest({ nodes, samples, timeDeltas }) {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  for (const node of nodes) for (const id of node.children ?? []) byId.get(id).caller = node;
  const nameOf = ({ callFrame: { functionName, url, lineNumber }, caller }) => {
    if (url !== '') return `${functionName || '(anonymous)'} ${url.split('/').at(-1)}:${lineNumber + 1}`;
    // what is not JavaScript has no place; the engine's own work has no caller either
    return functionName.startsWith('(') || !caller ? functionName : `${functionName} < ${nameOf(caller)}`;
  };
  const spentMs = new Map();
  let allMs = 0;
  for (const [index, id] of samples.entries()) {
    const name = nameOf(byId.get(id));
    if (name === '(idle)') continue;
    const ms = timeDeltas[index] / 1000;
    spentMs.set(name, (spentMs.get(name) ?? 0) + ms);
    allMs += ms;
  }
  return [...spentMs]
    .sort(([, a], [, b]) => b - a)
    .slice(0, SHOWN)
    .map(([name, ms]) => `${((ms / allMs) * 100).toFixed(1).padStart(5)} %  ${name}`);
}
