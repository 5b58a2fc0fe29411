import { join, resolve } from 'node:path';
import type { CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import { bringUp } from './bring-up.ts';
import type { Trial } from './bring-up.ts';
import { short } from './start-error.ts';
import { TrialNode } from './trial-node.ts';

const PORT_STEP = 10;
/** The last node's cluster port is 21 above. */
const BASE_PORT_MAX = 65_514;

function announcement({ nodes, data }: Trial, active: TrialNode, token: string, program: string): string {
  const rows = nodes.map(
    (node) => `  ${node.id}  ${node.url}  ${node === active ? 'active ' : 'standby'}  log: ${short(node.logFile)}`,
  );
  return `
Coffer is running: three nodes, unsealed.

${rows.join('\n')}

  Web UI:     ${active.url}/ui/
  Manual:     ${active.url}/ui/docs/
  Root token: ${token}

The root token and the unseal key are in ${short(join(data, 'init.json'))}. Do not use this cluster in production.

Try it in another terminal:

  export VAULT_ADDR=${active.url} VAULT_TOKEN=${token}
  ${program} status
  ${program} kv put -mount=secret hello name=world
  ${program} operator raft list-peers
`;
}

/** Runs the trial cluster until a signal stops it. @throws StartError, UsageError */
export async function runTrial({ flags, print, program }: CommandContext): Promise<number> {
  const basePort = flags.int('base-port') ?? 8200;
  if (basePort < 1 || basePort > BASE_PORT_MAX)
    throw new UsageError(`-base-port must be between 1 and ${String(BASE_PORT_MAX)}`);
  const data = resolve(flags.text('data') || 'coffer-data');
  const nodes = [0, 1, 2].map((at) => new TrialNode(`node-${String(at + 1)}`, basePort + at * PORT_STEP, data));
  const trial: Trial = { nodes, data, unsealKeys: flags.texts('unseal-key'), warn: print.error.bind(print) };
  process.umask(0o077);
  // By default these would end this process and leave the nodes running.
  for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined);
  const signalled = new Promise<undefined>((done) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
      process.on(signal, () => {
        done(undefined);
      });
  });
  try {
    print.line('Starting three nodes …');
    const up = await Promise.race([bringUp(trial), signalled]);
    if (up) print.line(announcement(trial, up.active, up.token, flags.text('program') ?? program));
    if (up && !flags.bool('exit-when-ready')) {
      print.line('Ctrl-C stops all nodes.');
      // A cluster is meant to survive the loss of a node: report it, and keep the others running.
      const running = new Set(nodes);
      while (running.size > 0) {
        const exits = [...running].map(async (node) => ({ node, how: await node.exited }));
        const lost = await Promise.race([signalled, ...exits]);
        if (!lost) break;
        running.delete(lost.node);
        print.error(`${lost.node.id} exited (${lost.how}). Its log: ${short(lost.node.logFile)}`);
      }
      if (running.size === 0) return 1;
    }
    print.line('Stopping …');
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
  print.line('All nodes have stopped.');
  return 0;
}
