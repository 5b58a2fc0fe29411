/** The frame of every page. Links are relative, so that the site works under any path. */
import MarkdownIt from 'markdown-it';
import { htmlName, navigation, sourceOf, titleOf } from './pages.mjs';

const { escapeHtml } = new MarkdownIt().utils;

let sections;

export default function ({ page, content, collections }) {
  sections ??= navigation(collections.all.map((item) => item.page));
  const base = '../'.repeat(sourceOf(page).split('/').length - 1);
  const isCurrent = (other) => other.inputPath === page.inputPath;
  const link = (other) =>
    `<li><a href="${base}${htmlName(sourceOf(other))}"${isCurrent(other) ? ' aria-current="page"' : ''}>` +
    `${escapeHtml(titleOf(other))}</a></li>`;
  const section = ({ title, pages }) =>
    `<details${pages.some(isCurrent) ? ' open' : ''}><summary>${title}</summary>` +
    `<ul>${pages.map(link).join('')}</ul></details>`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(titleOf(page))} · Coffer</title>
<link rel="stylesheet" href="${base}style.css">
<script src="${base}search.js" defer></script>
</head>
<body>
<header>
<a class="home" href="${base}index.html">Coffer manual</a>
<input type="search" id="search" aria-label="Search the manual" placeholder="Search" autocomplete="off">
<nav aria-label="Manual">${sections.map(section).join('')}</nav>
</header>
<main>
<section id="results" aria-label="Search results" hidden><p role="status"></p><ol></ol></section>
<article>${content}</article>
</main>
</body>
</html>
`;
}
