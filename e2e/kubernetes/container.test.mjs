/** The probes of our kubelet, on plain processes: other tests believe what it does to their pods. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { eventually, pause } from '../harness/program.mjs';
import { Container } from './container.mjs';

const FAILS = { exec: { command: ['false'] } };
const WORKS = { exec: { command: ['true'] } };

describe('a container', () => {
  let folder;
  let container;
  let running;

  function run(probes) {
    container = new Container({
      spec: { command: ['sleep', 'infinity'], ...probes },
      environment: { PATH: process.env.PATH },
      runtime: { startCommand: (command) => command, execCommand: (command) => command, mainPid: (pid) => pid },
      logFile: join(folder, 'log'),
      secondMs: 0.1,
    });
    running = container.keepRunning('Always', () => undefined);
  }

  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coffer-container-'))));
  afterEach(async () => {
    await container.end(1);
    await running;
    rmSync(folder, { recursive: true });
  });

  for (const probe of ['livenessProbe', 'startupProbe']) {
    it(`has the real time that its ${probe} allows, however short the seconds of a test are`, async () => {
      run({ [probe]: { ...FAILS, initialDelaySeconds: 600, failureThreshold: 1 } });
      await pause(1000);
      assert.equal(container.restarts, 0);
    });

    it(`is killed when that time is over: ${probe}`, async () => {
      run({ [probe]: { ...FAILS, periodSeconds: 1, failureThreshold: 2 } });
      await eventually('it is started again', () => container.restarts > 0);
      assert.equal(container.killedBy[0], probe);
    });
  }

  it('gets ready after a restart, without a wait for the probes of the run before', async () => {
    run({ readinessProbe: WORKS, livenessProbe: { ...WORKS, initialDelaySeconds: 3600 } });
    await eventually('it is ready', () => container.isReady);
    await eventually('it has ended', () => {
      if (container.restarts === 0) container.signal('SIGTERM');
      return container.restarts > 0;
    });
    await eventually('it is ready again', () => container.isReady);
  });
});
