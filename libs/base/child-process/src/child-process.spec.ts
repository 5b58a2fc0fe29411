import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { mergeEnvironment } from './environment.ts';
import { processTable } from './process-table.ts';
import { trackProcessTree } from './process-tree.ts';
import { startProgram, waitForExit } from './start-program.ts';

it('replaces a variable of another letter case only on Windows', () => {
  expect(mergeEnvironment({ USERNAME: 'a' }, [['username', 'b']], 'win32')).toEqual({ username: 'b' });
  expect(mergeEnvironment({ USERNAME: 'a' }, [['username', 'b']], 'linux')).toEqual({ USERNAME: 'a', username: 'b' });
});

it('kills a descendant that ignores SIGTERM and has lost its parent', async () => {
  const script = `process.on('SIGTERM', () => {}); process.title = 'a) b';
    setTimeout(() => {}, 60_000); console.log(String(process.pid));`;
  const shell = startProgram('sh', ['-c', '"$0" -e "$1"; true', process.execPath, script], {});
  const exited = waitForExit(shell);
  const descendant = Number(String(await once(shell.child.stdout as Readable, 'data')));
  const isRunning = () => processTable().some(({ pid }) => pid === descendant);
  const stop = trackProcessTree(Number(shell.child.pid));
  shell.kill('SIGTERM');
  expect([await exited, isRunning()]).toEqual([143, true]);
  await stop(100);
  expect(isRunning()).toBe(false);
});
