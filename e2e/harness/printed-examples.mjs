/** Runs the files and commands of the manual's pages against servers that the test has started. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { cleanEnvironment } from './cluster.mjs';
import { coffer, node, root } from './program.mjs';

/** @param {string} page below docs/ */
export const textOf = (page) => readFileSync(join(root, 'docs', page), 'utf8');

/** @returns {Record<string, string>} the code blocks that follow a file name and a colon, by that name */
export function filesOf(page) {
  const blocks = [...textOf(page).matchAll(/^`(\S+)`:\n\n```\w+\n([^]*?)^```$/gm)];
  assert.ok(blocks.length > 0, `${page} prints no file`);
  return Object.fromEntries(blocks.map(([, name, text]) => [name, text]));
}

export function saveFiles(page, folder) {
  for (const [name, text] of Object.entries(filesOf(page))) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

/** A PATH with these directories, `coffer` and the workspace's Node. */
export const pathWith = (...folders) => [...folders, dirname(coffer), dirname(node), process.env.PATH].join(':');

/** Runs a script up to its first failure, without blocking servers in this process. @returns standard output */
export async function shell(script, cwd, variables = {}) {
  const env = { ...cleanEnvironment(), PATH: pathWith(), ...variables };
  try {
    return (await promisify(execFile)('bash', ['--norc', '-eo', 'pipefail', '-c', script], { cwd, env })).stdout.trim();
  } catch (error) {
    throw new Error(`${error.message}${error.stdout}`, { cause: error });
  }
}
