'use strict';

const { globSync, readFileSync } = require('node:fs');
const { basename, dirname, join } = require('node:path');
const { createNodesFromFiles } = require('@nx/devkit');
const { parse } = require('yaml');

const MANIFEST = 'tools/test/manifest.yaml';

const lintOf = (folder) => ({ command: `node node_modules/eslint/bin/eslint.js --max-warnings 0 ${folder}` });

/** All apps share one bundle, so only the CLI's target writes it. */
const appTargetsOf = (app) => ({
  build:
    app === 'cli' ? { command: 'node tools/build.mjs' } : { executor: 'nx:noop', dependsOn: ['@coffer/cli:build'] },
  serve: { command: `node tools/dev/dev.mjs ${app}`, continuous: true },
});

/** The targets of one package; `targetDefaults` in nx.json say what they depend on. */
const targetsOf = (folder) => ({
  typecheck: { command: `node node_modules/tsc-native/bin/tsc -b ${folder}` },
  lint: lintOf(folder),
  test: { command: `node node_modules/jest/bin/jest.js --ci --passWithNoTests ${folder}/` },
  ...(dirname(folder) === 'apps' && appTargetsOf(basename(folder))),
});

/** A project for each directory of `e2e`, which depends on the packages that the manifest says it covers. */
function subjectProjects(workspaceRoot) {
  const { subjects, tasks } = parse(readFileSync(join(workspaceRoot, MANIFEST), 'utf8'));
  const packagesIn = (path) =>
    globSync(`${path}{,/*,/*/*}/package.json`, { cwd: workspaceRoot })
      .filter((file) => !/\/(dist|node_modules)\//.test(file))
      .map((file) => JSON.parse(readFileSync(join(workspaceRoot, file), 'utf8')).name);
  return Object.entries(subjects).map(([subject, covered]) => {
    const names = Object.keys(tasks).filter((name) => name.replace(/^in-process\//, '').split('/')[0] === subject);
    const e2e = { command: `node tools/test/run.mjs ${names.join(' ')}`, parallelism: false };
    const project = {
      name: `e2e-${subject}`,
      implicitDependencies: [...covered.flatMap(packagesIn), ...(subject === 'harness' ? [] : ['e2e-harness'])],
      targets: { lint: lintOf(`e2e/${subject}`), ...(names.length > 0 && { e2e }) },
    };
    return [`e2e/${subject}`, project];
  });
}

/** Gives each package its targets, so that none has to list them. A package.json can add some, or replace one. */
exports.createNodesV2 = [
  `{apps/**/tsconfig.json,libs/**/tsconfig.json,${MANIFEST}}`,
  (files, _, context) => {
    const nodesOf = (file) => ({
      projects:
        file === MANIFEST
          ? Object.fromEntries(subjectProjects(context.workspaceRoot))
          : { [dirname(file)]: { targets: targetsOf(dirname(file)) } },
    });
    return createNodesFromFiles(nodesOf, files, undefined, context);
  },
];
