import { freePort } from '@coffer/testing';
import { devSettings, prepareDevServer } from './dev/dev-mode.ts';
import { DEV_OPTIONS, InProcessServer } from './in-process-server.fixture.ts';

/** For the seeded tests of the CLI, which reach the test library only through this file. */
export { SeededRandom, isLong, testSeed } from '@coffer/testing';

/** A development server in this process, for the specs of clients. It has `secret/`, and the root token `root`. */
export async function startDevServer(): Promise<{ readonly url: string; readonly close: () => Promise<void> }> {
  const options = { ...DEV_OPTIONS, port: await freePort(), noKv: false };
  const settings = devSettings(options);
  const server = await InProcessServer.start(settings);
  await prepareDevServer(server.node, options);
  return { url: `http://127.0.0.1:${String(options.port)}`, close: () => server.close() };
}
