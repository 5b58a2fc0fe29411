/** Our kubelet, with a stub for the API server. Its one pod has no image, so nothing starts. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { Kubelet } from './kubelet.mjs';

const POD = {
  metadata: { namespace: 'shop', name: 'app', uid: 'app' },
  spec: { nodeName: 'machine-1', containers: [{ name: 'app', image: 'nowhere.test/app' }] },
  status: {},
};
const LISTS = {
  '/api/v1/pods': [POD],
  '/api/v1/endpoints': [
    { metadata: { namespace: 'vault', name: 'vault' }, subsets: [{ addresses: [{ ip: '198.18.0.2' }] }] },
  ],
};

/** Runs a kubelet until the test ends. `onReport` gets it with each status of the pod, and returns the HTTP status. */
async function run(test, onReport) {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-kubelet-'));
  const watches = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(watches, 'listening');
  const kubernetes = {
    url: `https://127.0.0.1:${watches.address().port}`,
    ask: async (_method, path) => ({
      status: path.endsWith('/pods/app/status') ? onReport(kubelet) : 200,
      body: { items: LISTS[path] ?? [] },
    }),
  };
  const kubelet = new Kubelet({ kubernetes, network: { address: '198.18.0.1' }, folder, limitsCpu: false });
  test.after(async () => {
    await kubelet.stop();
    watches.close();
    rmSync(folder, { recursive: true });
  });
  await kubelet.start();
  return kubelet;
}

describe('the kubelet', () => {
  it('has the names of services ready for the first pod of a namespace', async (test) => {
    const seen = [];
    await run(test, (kubelet) => {
      seen.push(readFileSync(kubelet.pod('shop', 'app').surroundings.hosts, 'utf8'));
      return 200;
    });
    await eventually('a status of the pod', () => seen.length > 0);
    assert.match(seen[0], /^198\.18\.0\.2 vault\.vault /m);
  });

  it('repeats a status that an overloaded API server did not store', async (test) => {
    const responses = [429, 504, 200];
    const kubelet = await run(test, () => responses.shift() ?? 200);
    await eventually('a status of the pod', () => responses.length < 3);
    await kubelet.pod('shop', 'app').reported;
    assert.deepEqual(responses, []);
  });
});
