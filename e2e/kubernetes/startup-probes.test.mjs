/** Under a small CPU limit, a program needs longer to start than a liveness probe waits. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { kubernetesPrograms } from '../../libs/testing/dist/databases/index.js';
import { root } from '../harness/program.mjs';

const programs = kubernetesPrograms();
const skip = programs === undefined && 'Helm is installed by micromamba, which is missing';

const render = (values) =>
  execFileSync(
    join(programs, 'helm'),
    [
      'template',
      'vault',
      join(root, 'helm'),
      '--set',
      `global.tlsDisable=true,server.livenessProbe.enabled=true,${values}`,
    ],
    { encoding: 'utf8' },
  );
const containersOf = (manifests) =>
  parseAllDocuments(manifests).flatMap((document) => document.toJS()?.spec?.template?.spec.containers ?? []);
const secondsToStart = ({ startupProbe }) => startupProbe?.periodSeconds * startupProbe?.failureThreshold;

it('gives each container with a liveness probe five minutes to start', { skip }, () => {
  const plain = ['csi-provider', 'operator'].map((name) =>
    readFileSync(join(root, `deploy/${name}/${name}.yaml`), 'utf8'),
  );
  const probed = [render('csi.enabled=true'), ...plain].flatMap(containersOf).filter((one) => one.livenessProbe);
  assert.equal(probed.length, 5);
  assert.deepEqual(
    probed.filter((one) => !(secondsToStart(one) >= 300)).map(({ name }) => name),
    [],
  );
});

it('restarts no server earlier than its liveness probe would, and passes while it is sealed', { skip }, () => {
  const [server] = containersOf(render('injector.enabled=false,server.livenessProbe.initialDelaySeconds=3600'));
  assert.ok(secondsToStart(server) > 3600);
  assert.match(server.startupProbe.httpGet.path, /sealedcode=204/);
});

it('waits for a custom liveness check, unless that would keep a sealed pod from being ready', { skip }, () => {
  const startupPath = (liveness, ...more) => {
    const values = ['injector.enabled=false', `server.livenessProbe.path=${liveness}`, ...more];
    return containersOf(render(values.join(',')))[0].startupProbe.httpGet.path;
  };
  const health = '/v1/sys/health?standbyok=true';
  const readyWhileSealed = `server.readinessProbe.path=${health}&sealedcode=204`;
  // It returns 474 while the node catches up.
  assert.equal(startupPath(health), health);
  assert.equal(startupPath(health, readyWhileSealed), '/v1/sys/seal-status');
  assert.equal(startupPath('/sidecar', readyWhileSealed, 'server.livenessProbe.port=9000'), '/sidecar');
});
