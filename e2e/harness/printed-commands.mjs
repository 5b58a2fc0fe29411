/** Runs the commands of a docs page as printed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './program.mjs';

/**
 * @param {string} page below docs/
 * @param {string} [heading] only the blocks between this heading and the next
 * @returns {string[]} the page's `sh` blocks
 */
export function blocksOf(page, heading) {
  const blocks = [];
  let current;
  const parts = readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^#+ (.+)$|^```(\w*)\n([^]*?)^```$/gm);
  for (const [, title, language, text] of parts) {
    current = title ?? current;
    if (language === 'sh' && (heading === undefined || heading === current)) blocks.push(text);
  }
  assert.ok(blocks.length > 0, `${page} has no commands${heading ? ` under "${heading}"` : ''}`);
  return blocks;
}

/**
 * For a block whose last command keeps its terminal: starts that in the background, and waits until the shell condition
 * `ready` holds. Its output goes to terminal.log, and `$!` is its process.
 */
export const inOwnTerminal = (block, ready) => `${block.trimEnd()} >terminal.log 2>&1 &
until ${ready}; do kill -0 $! || { cat terminal.log; exit 1; }; sleep 0.2; done
`;

/**
 * Runs a script in one Bash, which stops at the first failure.
 *
 * @param {{cwd: string, env: object, sandbox?: boolean}} options `sandbox` (needs root): all ports are free, there is no
 *   network, and files and processes are discarded afterwards
 * @returns {string} standard output
 */
export function runScript(script, { cwd, env, sandbox = true }) {
  const [command, ...args] = [...(sandbox ? [join(root, 'e2e/document/sandbox.sh')] : []), 'bash', '-ec', script];
  const options = { cwd, env, encoding: 'utf8', timeout: 1_500_000, killSignal: 'SIGKILL', maxBuffer: 1 << 26 };
  const { status, stdout, stderr } = spawnSync(command, args, options);
  assert.equal(status, 0, `${stdout}${stderr}`);
  return stdout;
}
