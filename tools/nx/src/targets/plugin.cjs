'use strict';

const { readFileSync, readdirSync } = require('node:fs');
const { dirname, join } = require('node:path');
const { createNodesFromFiles } = require('@nx/devkit');

const CONVERSATIONS = 'e2e/conformance/conversations';
const RECORDED = 'e2e/conformance/parts.json';

/** What a package of an engine, an auth method or a core service is about: `kv`, `userpass`, `polic`. */
function subjectOf(folder) {
  const [, name] = folder.match(/^libs\/(?:plugins\/secrets|plugins\/auth|core)\/([^/]+)$/) ?? [];
  // folders have the plural, recordings one or the other
  return name?.replace(/(?:y|ies|s)$/, '');
}

/** Names of the recorded conversations and sessions that are replayed. */
function recordings(workspaceRoot) {
  const { transcripts } = JSON.parse(readFileSync(join(workspaceRoot, RECORDED), 'utf8'));
  const conversations = readdirSync(join(workspaceRoot, CONVERSATIONS), { recursive: true });
  return [...conversations, ...transcripts].map((part) => (typeof part === 'string' ? part : part.file));
}

/** The targets of one package; `targetDefaults` in nx.json say what they depend on. */
function targetsOf(folder, names) {
  const subject = subjectOf(folder);
  const isRecorded = subject && names.some((name) => name.includes(subject));
  return {
    typecheck: { command: `node node_modules/tsc-native/bin/tsc -b ${folder}` },
    lint: { command: `node node_modules/eslint/bin/eslint.js --max-warnings 0 ${folder}` },
    test: { command: `node node_modules/jest/bin/jest.js --ci --passWithNoTests ${folder}/` },
    ...(isRecorded ? { e2e: { command: `node e2e/conformance/run.mjs --only ${subject}` } } : {}),
  };
}

/** Gives each package its targets, so that none has to list them. A package.json can add some, or replace one. */
exports.createNodesV2 = [
  '{apps,libs}/**/tsconfig.json',
  (files, _, context) => {
    const names = recordings(context.workspaceRoot);
    const nodesOf = (file) => {
      const folder = dirname(file);
      return { projects: { [folder]: { targets: targetsOf(folder, names) } } };
    };
    return createNodesFromFiles(nodesOf, files, undefined, context);
  },
];
