/** A task without a network cannot download. A machine that has the download in its cache would hide the omission. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { readManifest } from '../../tools/test/manifest.mjs';
import { root } from '../harness/program.mjs';

/** By set-up task, the functions that need it. */
const USERS = {
  azurite: ['runAzurite'],
  consul: ['runConsul'],
  'google-storage': ['googleStoragePackages'],
  guest: ['Guest'],
  hvac: ['hvacPython'],
  'hvac-suite': ['hvacSuite'],
  kubelet: ['kubeletPrograms'],
  kubernetes: ['runKubernetes', 'kubernetesPrograms'],
  mongodb: ['runMongodb'],
  moto: ['runMoto'],
  nomad: ['runNomad'],
  'oauth2-proxy': ['oauth2ProxyPrograms'],
  releases: ['programOf', 'serverCommandOf'],
  'sync-clients': ['syncClientPackages'],
  vault: ['startVault'],
  'a set-up task of its own': ['condaPrograms', 'npmPackages', 'pythonPrograms', 'runMysql', 'runNewestPostgresql'],
};
/** These define such functions. */
const DEFINITIONS = [
  'e2e/vault/programs.mjs',
  'e2e/clients/hvac-suite.mjs',
  'e2e/auth/oauth2-proxy.mjs',
  'e2e/guest/programs.mjs',
];

/** The names that the files import, and the test helpers that they import in turn. */
function importedBy(files) {
  const [all, names] = [new Set(files), new Set()];
  for (const file of all) {
    if (DEFINITIONS.includes(file)) continue;
    for (const [, list, from] of readFileSync(join(root, file), 'utf8').matchAll(/^import ([^;]*?) from '(.+)';/gm)) {
      for (const name of list.match(/\w+/g)) names.add(name);
      if (/^\..*\.(mjs|fixture\.ts)$/.test(from)) all.add(join(dirname(file), from));
    }
  }
  return names;
}

test('a task in a network namespace names the set-up task of each download that it uses', () => {
  const isolated = readManifest().tasks.filter(({ needs }) => needs.includes('netns'));
  assert.ok(isolated.length > 0);
  const missing = isolated.flatMap(({ name, files, run, after }) => {
    const imported = importedBy(run ? run.split(' ', 1) : files);
    return Object.entries(USERS)
      .filter(([setup, users]) => users.some((user) => imported.has(user)) && !after.includes(`setup/${setup}`))
      .map(([setup]) => `${name} needs ${setup}`);
  });
  assert.deepEqual(missing, []);
});
