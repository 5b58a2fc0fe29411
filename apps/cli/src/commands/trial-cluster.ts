import type { Command } from '../command.ts';

/** `npm start` runs this command, too. */
export const trialClusterCommand: Command = {
  name: 'trial-cluster',
  synopsis: 'Start a three-node cluster on this machine, for evaluation',
  usage: '[options]',
  help:
    'Starts three nodes with Raft storage and the web UI, initializes and unseals them, and prints the root token. ' +
    'Data survives restarts. Ctrl-C stops all nodes.\n\n' +
    'Not for production: the unseal key is stored with the data, and the nodes serve plain HTTP on 127.0.0.1.\n\n' +
    '    $ vault trial-cluster -data=./coffer-data',
  flags: [
    { name: 'data', kind: 'text', help: 'Directory for data, logs and keys. The default is ./coffer-data.' },
    {
      name: 'base-port',
      kind: 'uint',
      help: 'First API port, 8200 by default. The nodes use N, N+10 and N+20, and the port above each.',
    },
    {
      name: 'dr-secondary',
      kind: 'bool',
      help: 'Also start a second cluster as a DR secondary, on ports 100 higher. Later starts include it.',
    },
    { name: 'performance-secondary', kind: 'bool', help: 'As -dr-secondary, but the second cluster serves clients.' },
    { name: 'unseal-key', kind: 'texts', help: 'A new key share, after a rekey. Repeat it for each required share.' },
    { name: 'exit-when-ready', kind: 'bool', help: 'Stop as soon as the cluster serves requests.' },
    { name: 'program', kind: 'text', help: 'How the printed examples call this program.', hidden: true },
  ],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { runTrial } = await import('../trial/run-trial.ts');
    return runTrial(context);
  },
};
