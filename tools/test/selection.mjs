/** Which tasks a command runs. */
import { subjectOf } from './manifest.mjs';
import { isWithin } from './source-files.mjs';

/** @typedef {import('./manifest.mjs').Task} Task @typedef {import('./manifest.mjs').Manifest} Manifest */

/** @param {Task[]} tasks @returns {number} the seconds that they take on two cores */
export const costOf = (tasks) => tasks.reduce((sum, { seconds, cores }) => sum + seconds * Math.min(cores, 2), 0) / 2;

/** @param {Manifest} manifest @param {...string} tiers @returns {Task[]} */
export const ofTier = ({ tasks }, ...tiers) => tasks.filter(({ tier }) => tiers.includes(tier));

/** @param {Manifest} manifest @param {Task[]} tasks @returns {Task[]} with the set-up that they need */
export function withSetup(manifest, tasks) {
  const needed = new Set(tasks.flatMap(({ after }) => after));
  return [...new Set([...manifest.tasks.filter(({ name }) => needed.has(name)), ...tasks])];
}

/**
 * Consecutive commits take the shares in turn.
 *
 * @param {Manifest} manifest
 * @param {number} commitCount of the commit's history, with itself
 * @returns {number} from 1
 */
export const shareOfCommit = ({ shares }, commitCount) => (commitCount % shares.length) + 1;

/** @param {Manifest} manifest @param {number} share from 1 @returns {Task[]} @throws if there is no such share */
export function ofShare(manifest, share) {
  const subjects = manifest.shares[share - 1];
  if (!subjects) throw new Error(`--share: expected a number from 1 to ${manifest.shares.length}`);
  return ofTier(manifest, 'rotating').filter(({ name }) => subjects.includes(subjectOf(name)));
}

/** @param {Manifest} manifest @param {string[]} names of tasks, subjects or tiers @returns {Task[]} */
export function namedTasks({ tasks }, names) {
  const matches = (task, name) => isWithin(task.name, name) || task.tier === name;
  const unknown = names.find((name) => !tasks.some((task) => matches(task, name)));
  if (unknown !== undefined) throw new Error(`no task is named "${unknown}": see npm run test:all -- --list`);
  return tasks.filter((task) => names.some((name) => matches(task, name)));
}
