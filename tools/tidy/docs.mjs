/**
 * Checks the docs: each package has a short README, the overview stays short, and whatever a page refers to is there (links with
 * their headings, and files that it names as `libs/…`); no table has a row twice. Prints what is wrong; the exit code is then 1.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { sourceFiles } from '../test/source-files.mjs';

const root = join(import.meta.dirname, '../..');
const LINES_MAX = new Map([['docs/internals/architecture.md', 100]]);
const README_LINES_MAX = 30;

const tracked = sourceFiles(root);
const text = (path) => readFileSync(join(root, path), 'utf8');

/** Folders of packages, and the other folders of `tools`. */
const packages = new Set(
  tracked.flatMap((path) => /^(?:(?:apps|libs)\/.+(?=\/package\.json$)|tools\/[^/]+(?=\/))/.exec(path) ?? []),
);

/** The anchor that GitHub gives a heading. */
const anchorOf = (heading) =>
  heading
    .trim()
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');
const anchorsOf = (path) => [...text(path).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => anchorOf(heading));

function brokenLinks(page) {
  const links = [...text(page).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)];
  return links.flatMap(([link, file, anchor]) => {
    const target = file === '' ? page : normalize(join(dirname(page), file));
    if (!existsSync(join(root, target))) return [`${page}: ${link} leads nowhere`];
    const isThere = anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor);
    return isThere ? [] : [`${page}: ${target} has no heading #${anchor}`];
  });
}

/** The files of its package that a README says to begin with. */
function missingSources(page) {
  const names = [...text(page).matchAll(/`(src\/[\w./-]+)`/g)].map(([, name]) => join(dirname(page), name));
  return names.filter((name) => !existsSync(join(root, name))).map((name) => `${page}: ${name} is not there`);
}

/** Names with a placeholder, such as `libs/plugins/secrets/NAME` or `libs/*`, are not looked at. */
function missingFiles(page) {
  const names = [...text(page).matchAll(/`((?:libs|apps|tools|e2e|docs)\/[\w./-]+)`/g)].map(([, name]) => name);
  return names
    .filter((name) => !/[A-Z]{3}|\/dist\b/.test(name.replace('README', '')) && !existsSync(join(root, name)))
    .filter((name) => !existsSync(join(root, `${name}.test.mjs`)))
    .map((name) => `${page}: ${name} is not there`);
}

/** Of a merge that nobody finished; Prettier makes rows and quotations of them. */
const mergeMarkers = (page) =>
  /^[|\s]*(<{7}|={7}|(> ?){7})( |$)/m.test(text(page)) ? [`${page} holds both sides of a merge`] : [];

/** Of two branches that both added to a table: a merge keeps the rows of either. Links count by where they lead. */
function repeatedRows(page) {
  const tables = text(page).matchAll(/(?:^\|.*\n)+/gm);
  return [...tables].flatMap(([table]) => {
    const names = table.split('\n').flatMap((row) => /^\| +(?:\[.+?\]\()?([^-\s].*?)\)? +\|/.exec(row)?.[1] ?? []);
    const repeated = new Set(names.filter((name, index) => names.indexOf(name) < index));
    return [...repeated].map((name) => `${page}: a table has two rows for ${name}`);
  });
}

function tooLong(page, max) {
  if (!existsSync(join(root, page))) return [`${page} is missing`];
  const lines = text(page).trimEnd().split('\n').length;
  return lines > max ? [`${page} has ${lines} lines; ${max} are the most`] : [];
}

const pages = tracked.filter(
  (path) => /^([A-Z]+|(docs|libs|apps|tools)\/.*)\.md$/.test(path) && existsSync(join(root, path)),
);
const wrong = [
  ...[...packages].flatMap((folder) => tooLong(`${folder}/README.md`, README_LINES_MAX)),
  ...[...LINES_MAX].flatMap(([page, max]) => tooLong(page, max)),
  ...[...packages].flatMap((folder) => missingSources(`${folder}/README.md`)),
  ...pages.flatMap((page) => [
    ...brokenLinks(page),
    ...missingFiles(page),
    ...mergeMarkers(page),
    ...repeatedRows(page),
  ]),
];
for (const line of wrong) console.error(line);
process.exitCode = wrong.length > 0 ? 1 : 0;
