/** Names, titles, order and searchable text of the pages. */
import MarkdownIt from 'markdown-it';

const { unescapeAll } = new MarkdownIt().utils;

/** The folders of docs/, in the order of the navigation. */
const SECTIONS = {
  'getting-started': 'Getting started',
  applications: 'Applications',
  concepts: 'Concepts',
  secrets: 'Secrets engines',
  auth: 'Auth methods',
  clients: 'Clients',
  operations: 'Operations',
  kubernetes: 'Kubernetes',
  reference: 'Reference',
  security: 'Security',
  internals: 'Internals',
};

export const htmlName = (path) => path.replace(/(^|\/)README\.md$/, '$1index.md').replace(/\.md$/, '.html');

/** @param page Eleventy's. @returns {string} the path of its source below docs/ */
export const sourceOf = (page) => `${page.filePathStem.slice(1)}.md`;

export const titleOf = (page) => /^# (.+)/m.exec(page.rawInput)?.[1].replaceAll('`', '') ?? page.fileSlug;

/**
 * The pages of each section: those that the home page links, in its order, and then the others.
 *
 * @returns {{title: string, pages: object[]}[]}
 */
export function navigation(pages) {
  const home = pages.find((page) => sourceOf(page) === 'README.md').rawInput;
  const rank = (page) => home.indexOf(`](${sourceOf(page)}`) + 1 || home.length;
  const sorted = pages.toSorted((a, b) => rank(a) - rank(b) || (sourceOf(a) < sourceOf(b) ? -1 : 1));
  return Object.entries(SECTIONS).map(([folder, title]) => ({
    title,
    pages: sorted.filter((page) => sourceOf(page).startsWith(`${folder}/`)),
  }));
}

const textOf = (html) =>
  unescapeAll(html.replace(/<[^>]+>/g, ''))
    .replace(/\s+/g, ' ')
    .trim();

/** One search result for each heading of a rendered page. */
export const searchSections = ({ page, content }) =>
  [...content.matchAll(/<h(\d) id="([^"]*)">(.*?)<\/h\1>([^]*?)(?=<h\d |$)/g)].map(([, level, id, heading, body]) => ({
    url: htmlName(sourceOf(page)) + (level === '1' ? '' : `#${id}`),
    page: titleOf(page),
    heading: level === '1' ? '' : textOf(heading),
    text: textOf(body),
  }));
