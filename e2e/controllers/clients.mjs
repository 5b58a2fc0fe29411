import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../harness/program.mjs';
import { QUICK } from '../plugins/programs.mjs';

export const controllerClients = join(root, 'node_modules/.cache/controller-clients');

/** Builds the program in `go/`, which needs the network. */
export function buildControllerClients() {
  execFileSync('go', ['build', '-mod=readonly', '-buildvcs=false', ...QUICK, '-o', controllerClients], {
    cwd: join(import.meta.dirname, 'go'),
    stdio: 'inherit',
  });
}
