/** A processor profile of a server that was started with `INSPECTED`: what its loop did, function by function. */
import { writeFileSync } from 'node:fs';
import { INSPECT, connectInspector } from '../harness/inspector.mjs';

/** Goes before a server's command: its debugger listens on the loopback address, on a port that its log tells. */
export const INSPECTED = ['env', `COFFER_NODE_OPTIONS=${INSPECT}`];
const SHOWN = 15;

/**
 * Begins to profile.
 *
 * @param {{log: string, alive: boolean}} server a process whose log tells where its debugger is
 * @returns {Promise<{end(file: string): Promise<string[]>}>} `end` writes the profile for a browser's or an editor's viewer, and
 *   returns a line for each of the functions that took most time themselves
 */
export async function profile(server) {
  const inspector = await connectInspector(server);
  await inspector.call('Profiler.enable');
  await inspector.call('Profiler.start');
  return {
    async end(file) {
      if (!server.alive) return ['the server ended, and its profile with it'];
      const { profile: found } = await inspector.call('Profiler.stop');
      inspector.close();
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
