/** The image under podman, in a sandbox with a network of its own. The document's Compose file is tried by e2e/document. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { images, imagesFromSource, lackedForContainers } from '../containers/built.mjs';
import { isPossible } from '../document/sandboxes.mjs';
import { isLong } from '../harness/long.mjs';
import { root } from '../harness/program.mjs';

const lacked = isPossible() ? lackedForContainers() : 'root, unshare and overlayfs';

describe('the image', { skip: lacked !== undefined && `needs ${lacked}` }, () => {
  let folder;
  // Another test may be building it, on a busy machine.
  before(async () => (folder = await (isLong ? imagesFromSource() : images())), { timeout: 3_600_000 });

  /** @param {string} script of e2e/containers @returns {string} its output */
  function run(script) {
    const command = [join(root, 'e2e/containers/in-sandbox.sh'), folder, script];
    const { status, stdout, stderr } = spawnSync(join(root, 'e2e/document/sandbox.sh'), command, {
      cwd: root,
      encoding: 'utf8',
      env: { PATH: `${process.env.PATH}:/usr/sbin`, HOME: '/root', SANDBOX_MOUNTS: `${folder} ${folder} ro` },
      timeout: 800_000,
      killSignal: 'SIGKILL',
    });
    assert.equal(status, 0, `${stdout}${stderr}`);
    return stdout;
  }

  it('has an init process, CA certificates, tools and a package list', () => {
    assert.deepEqual(run('contents.sh').trim().split('\n'), [
      'user: vault 100:1000',
      'packages: busybox libc6',
      'init: tini',
      'parent of vault: 1',
      'exit code: 0',
      'without the entrypoint: 100 tini 100 coffer',
      'started as root: 100 tini 100 vault',
    ]);
  });

  it('serves with storage "file", and a new container goes on with the volume', () => {
    assert.equal(run('file-storage.sh').trim(), 'written before');
  });

  it('makes a cluster by deploy/compose.yaml, which comes back by itself after all containers were removed', () => {
    assert.match(
      run('three-nodes.sh'),
      /^audit entries before: ([1-9]\d*)\nvoters: node-1 node-2 node-3\nread by the third: written before\naudit entries after: \1\n$/,
    );
  });
});
