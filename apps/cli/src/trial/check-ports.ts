import { createServer } from 'node:net';
import { StartError } from './start-error.ts';
import type { TrialNode } from './trial-node.ts';

/** @returns the code of the error, or nothing if the port is free */
function listenOnce(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code ?? error.message);
    });
    probe.listen(port, '127.0.0.1', () =>
      probe.close(() => {
        resolve(undefined);
      }),
    );
  });
}

/** @throws StartError that names the first port that the nodes cannot use */
export async function checkPorts(nodes: readonly TrialNode[]): Promise<void> {
  for (const node of nodes) {
    for (const [offset, purpose] of ['the HTTP API', 'cluster traffic'].entries()) {
      const problem = await listenOnce(node.port + offset);
      if (problem === undefined) continue;
      const port = String(node.port + offset);
      const why = problem === 'EADDRINUSE' ? 'is in use by another program' : `cannot be opened (${problem})`;
      throw new StartError(
        `port ${port} of 127.0.0.1 ${why}; ${node.id} needs it for ${purpose}.\n` +
          `"ss -ltnp 'sport = :${port}'" shows which program uses it. --base-port=N selects other ports.`,
      );
    }
  }
}
