import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import { announcement, replicationAnnouncement } from './announcement.ts';
import { bringUp } from './bring-up.ts';
import type { Trial } from './bring-up.ts';
import { linkSites } from './link-sites.ts';
import { short } from './start-error.ts';
import { TrialNode } from './trial-node.ts';

const PORT_STEP = 10;
const SECONDARY_PORT_OFFSET = 100;
/** The last node's cluster port is 21 above. */
const BASE_PORT_MAX = 65_514;

const nodesOf = (prefix: string, basePort: number, data: string): readonly TrialNode[] =>
  [0, 1, 2].map((at) => new TrialNode(`${prefix}-${String(at + 1)}`, basePort + at * PORT_STEP, data));

/** The cluster, and the second one if it is asked for or exists: it may have become the primary. @throws UsageError */
function sitesOf({ flags, print }: CommandContext): readonly [Trial] | readonly [Trial, Trial] {
  const data = resolve(flags.text('data') || 'coffer-data');
  const drData = join(data, 'dr');
  if (flags.bool('dr-secondary') && flags.bool('performance-secondary'))
    throw new UsageError('-dr-secondary and -performance-secondary cannot both be set');
  const hasSecond = flags.bool('dr-secondary') || flags.bool('performance-secondary') || existsSync(drData);
  const basePort = flags.int('base-port') ?? 8200;
  const portMax = BASE_PORT_MAX - (hasSecond ? SECONDARY_PORT_OFFSET : 0);
  if (basePort < 1 || basePort > portMax) throw new UsageError(`-base-port must be between 1 and ${String(portMax)}`);
  const warn = print.error.bind(print);
  const nodes = nodesOf('node', basePort, data);
  const first = { nodes, data, unsealKeys: flags.texts('unseal-key'), mountsSecret: true, warn };
  if (!hasSecond) return [first];
  const drNodes = nodesOf('dr', basePort + SECONDARY_PORT_OFFSET, drData);
  return [first, { nodes: drNodes, data: drData, unsealKeys: [], mountsSecret: false, warn }];
}

/** @returns what to tell the user */
async function start(context: CommandContext, sites: ReturnType<typeof sitesOf>): Promise<string> {
  const program = context.flags.text('program') ?? context.program;
  const [first, second] = await Promise.all([bringUp(sites[0]), sites[1] && bringUp(sites[1])]);
  if (!second) return announcement(first, program);
  if (context.flags.bool('dr-secondary')) await linkSites(first, second, 'dr');
  if (context.flags.bool('performance-secondary')) await linkSites(first, second, 'performance');
  return replicationAnnouncement([first, second], program);
}

/** Runs the trial cluster until a signal stops it. @throws StartError, UsageError */
export async function runTrial(context: CommandContext): Promise<number> {
  const { flags, print } = context;
  const sites = sitesOf(context);
  const nodes = sites.flatMap((site) => site.nodes);
  process.umask(0o077);
  // By default these would end this process and leave the nodes running.
  for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined);
  const signalled = new Promise<undefined>((done) => {
    // `npm start` holds an IPC channel, which closes even if it is killed.
    process.channel?.unref();
    if (process.send && !process.connected) done(undefined);
    for (const event of ['SIGINT', 'SIGTERM', 'SIGHUP', 'disconnect'])
      process.on(event, () => {
        done(undefined);
      });
  });
  try {
    print.line(sites.length === 1 ? 'Starting three nodes …' : 'Starting two clusters of three nodes …');
    const up = await Promise.race([start(context, sites), signalled]);
    if (up) print.line(up);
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
