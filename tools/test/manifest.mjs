/** Reads and checks manifest.yaml, whose head describes the fields. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseDocument } from 'yaml';
import { root } from '../install-packages.mjs';
import { REQUIREMENTS } from './requirements.mjs';
import { isWithin, sourceFiles } from './source-files.mjs';

/**
 * @typedef {object} Task
 * @property {string} name
 * @property {string} tier
 * @property {number} seconds
 * @property {number} cores
 * @property {string[]} needs of the machine, with those of its set-up
 * @property {string[]} after its set-up tasks
 * @property {string[]} files its test files
 * @property {string[]} skips
 * @property {Record<string, string>} env
 * @property {string} [run]
 * @property {boolean} [check]
 *
 * @typedef {object} Manifest
 * @property {Task[]} tasks
 * @property {string[][]} shares the subjects of each
 * @property {Record<string, number>} budgets
 * @property {Record<string, string[]>} subjects
 * @property {Record<string, string>} long
 */

const FILE = join(import.meta.dirname, 'manifest.yaml');
const TIERS = ['fast', 'core', 'rotating', 'optional', 'setup'];
const FIELDS = ['tier', 'seconds', 'cores', 'needs', 'skips', 'env', 'run', 'check', 'specs', 'tests'];
const TEST_FILE = /\.(spec|test)\.[cm]?[jt]sx?$/;
const IN_PROCESS = /^in-process\//;

/** @param {string} name of a task @returns {string} its directory in `e2e` */
export const subjectOf = (name) => name.replace(IN_PROCESS, '').split('/')[0];

/** @returns {Map<string, string[]>} the spec files of each task. The longest path that contains a file wins */
function assignSpecs(entries, files) {
  const paths = Object.entries(entries)
    .flatMap(([name, { specs = [] }]) => specs.map((path) => ({ name, path })))
    .sort((a, b) => b.path.length - a.path.length);
  const specs = files.filter((file) => file.endsWith('.spec.ts'));
  return Map.groupBy(specs, (file) => paths.find(({ path }) => isWithin(file, path))?.name);
}

/** @param {string} name of a task @param {string[]} [tests] its field of that name @returns {string[]} its files in `e2e` */
function e2eFilesOf(name, tests) {
  const paths = tests?.map((test) => `${subjectOf(name)}/${test}`) ?? [name.replace(IN_PROCESS, '')];
  return paths.map((path) => `e2e/${path}.test.mjs`);
}

/**
 * Replaces each entry `SUBJECT/*` by a copy for every test file of that subject which no other entry runs.
 *
 * @param {Record<string, object>} entries
 * @param {string[]} files of the checkout
 * @returns {Record<string, object>}
 */
function expandSubjects(entries, files) {
  const named = Object.entries(entries).filter(([name]) => !name.endsWith('/*'));
  const taken = new Set(named.flatMap(([name, { tests }]) => e2eFilesOf(name, tests)));
  const copies = files.flatMap((file) => {
    const [, subject, test] = /^e2e\/([^/]+)\/([^/]+)\.test\.mjs$/.exec(file) ?? [];
    const entry = entries[`${subject}/*`];
    return entry && !taken.has(file) ? [[`${subject}/${test}`, entry]] : [];
  });
  return Object.fromEntries([...named, ...copies]);
}

/** @returns {string[]} */
function problemsOf(task, entry, files) {
  const paths = [...(entry.specs ?? task.files), ...(task.run?.match(/^(?:e2e|tools)\/\S+/) ?? [])];
  return [
    ...Object.keys(entry).map((field) => !FIELDS.includes(field) && `unknown field "${field}"`),
    !TIERS.includes(task.tier) && `tier: expected one of ${TIERS.join(', ')}`,
    !(task.seconds > 0) && 'seconds: expected a positive number',
    !(task.cores > 0 && (task.cores === Infinity || task.cores % 0.25 === 0)) &&
      'cores: expected a multiple of 0.25, or "all"',
    ...task.needs.map((need) => !Object.hasOwn(REQUIREMENTS, need) && `needs: unknown requirement "${need}"`),
    task.tier === 'fast' && entry.needs && 'needs: the fast tier may need nothing',
    ...paths.map((path) => !files.some((file) => isWithin(file, path)) && `${path} does not exist`),
    !task.run && task.files.length === 0 && 'it has no test file',
  ].flatMap((problem) => (problem ? [`${task.name}: ${problem}`] : []));
}

/** @param {object} manifest as parsed @param {string[]} files of the checkout @returns {Manifest} @throws with all problems */
export function checkManifest({ tasks: listed, ...rest }, files) {
  const entries = expandSubjects(listed, files);
  const specs = assignSpecs(entries, files);
  const setupOf = (need) => entries[`setup/${need}`];
  const tasks = Object.entries(entries).map(([name, { needs = [], cores = 1, skips = [], env, ...entry }]) => ({
    ...entry,
    name,
    skips,
    cores: cores === 'all' ? Infinity : cores,
    needs: [...new Set(needs.flatMap((need) => (setupOf(need) ? (setupOf(need).needs ?? []) : need)))],
    after: needs.filter(setupOf).map((need) => `setup/${need}`),
    env: { COFFER_TEST_DRIVER: IN_PROCESS.test(name) ? 'in-process' : 'program', ...env },
    files: entry.run || entry.specs ? (specs.get(name) ?? []) : e2eFilesOf(name, entry.tests),
  }));
  const assigned = new Set(tasks.flatMap((task) => task.files));
  const problems = [
    ...tasks.flatMap((task) => problemsOf(task, entries[task.name], files)),
    ...files.filter((file) => TEST_FILE.test(file) && !assigned.has(file)).map((file) => `${file} has no tier`),
  ];
  if (problems.length > 0) throw new Error(`tools/test/manifest.yaml:\n  ${problems.join('\n  ')}`);
  return { ...rest, tasks };
}

/** @returns {Manifest} */
export const readManifest = () => checkManifest(parse(readFileSync(FILE, 'utf8')), sourceFiles(root));

/** @param {string} name of a task. One without an entry of its own is left out @param {number} seconds */
export function recordCost(name, seconds) {
  const text = readFileSync(FILE, 'utf8');
  const stored = parseDocument(text).getIn(['tasks', name, 'seconds'], true);
  if (!stored) return;
  const [start, end] = stored.range;
  writeFileSync(FILE, text.slice(0, start) + Math.ceil(seconds) + text.slice(end));
}
