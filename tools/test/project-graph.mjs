import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../install-packages.mjs';

/** Has Nx compute its graph, which it also caches for ESLint. @returns {import('@nx/devkit').ProjectGraph} */
export function readProjectGraph() {
  const file = join(root, 'dist/project-graph.json');
  const env = { ...process.env, NX_DAEMON: 'false' };
  execFileSync(process.execPath, ['node_modules/nx/dist/bin/nx.js', 'graph', `--file=${file}`], { cwd: root, env });
  const { graph } = JSON.parse(readFileSync(file, 'utf8'));
  // After an error in a plugin, Nx still writes a partial graph and exits with 0.
  if (!graph.nodes['@coffer/kernel']?.data.targets.lint || !graph.nodes['e2e-cluster']?.data.targets.e2e)
    throw new Error('the project graph lacks the packages or their targets');
  return graph;
}
