/** A command that a test talks to while it runs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after } from 'node:test';
import { Hopeless, coffer, eventually } from './program.mjs';

const WITH_TERMINAL = 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))';

/**
 * @typedef {{code: number | null, signal: string | null, stdout: string, stderr: string}} Result
 * @param {string[]} args of `coffer`
 * @param {import('node:child_process').SpawnOptions & {terminal?: boolean}} options `terminal` needs Python
 * @returns {{child: import('node:child_process').ChildProcess, ended: Promise<Result>,
 *   printed: (pattern: RegExp) => Promise<RegExpExecArray>}}
 */
export function startCoffer(args, { terminal = false, ...options }) {
  const [program, ...rest] = [...(terminal ? ['python3', '-c', WITH_TERMINAL] : []), coffer, ...args];
  // Detached, it does not have the terminal of whoever runs the test.
  const child = spawn(program, rest, { detached: true, ...options });
  after(() => result ?? process.kill(-child.pid, 'SIGKILL'));
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', (text) => (output[name] += text));
  let result;
  const ended = once(child, 'close').then(([code, signal]) => (result = { code, signal, ...output }));
  const printed = (pattern) =>
    eventually(`output that matches ${pattern}`, () => {
      const match = pattern.exec(output.stdout + output.stderr);
      if (!match && result) throw new Hopeless(`it ended: ${JSON.stringify(result)}`);
      return match;
    });
  return { child, ended, printed };
}
