import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { freePorts } from './free-port.ts';

/** Another process that takes so many, says which, and lives on. */
async function taker(count: number): Promise<{ readonly ports: readonly number[]; end(): Promise<unknown> }> {
  const module = join(import.meta.dirname, 'free-port.ts');
  const code = `const { freePort } = await import(${JSON.stringify(module)});
    const ports = await Promise.all(Array.from({ length: ${String(count)} }, freePort));
    console.log(JSON.stringify(ports));
    setInterval(() => {}, 1000);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', code], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [text] = (await once(child.stdout, 'data')) as [Buffer];
  const end = (): Promise<unknown> => {
    const exit = once(child, 'exit');
    child.kill();
    return exit;
  };
  return { ports: JSON.parse(text.toString()) as number[], end };
}

it('gives no port to two processes, although nothing listens there', async () => {
  const takers = await Promise.all([taker(300), taker(300)]);
  try {
    const ports = takers.flatMap((each) => each.ports);
    expect(new Set(ports).size).toBe(600);
    for (const port of ports) expect(port).toBeLessThan(32_768);
  } finally {
    await Promise.all(takers.map((each) => each.end()));
  }
});

it('gives ports at distances of which each can be used', async () => {
  const first = await freePorts([0, 1, 10]);
  for (const port of [first, first + 1, first + 10]) {
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    server.close();
  }
});

it('draws no port that fetch and browsers block', async () => {
  const random = jest.spyOn(Math, 'random').mockReturnValueOnce(0);
  const lowest = await freePorts([0]).finally(() => random.mockRestore());
  expect(lowest).toBeGreaterThan(10_080);
});
