/** The pages are plain GitHub Markdown: no front matter, no templates, no HTML. */
import { configureMarkdown } from './markdown.mjs';
import { htmlName, searchSections } from './pages.mjs';

export const config = { markdownTemplateEngine: false, dir: { includes: '../tools/docs/site' } };

export default function (eleventy) {
  eleventy.setUseGitIgnore(false);
  eleventy.setTemplateFormats(['md', '11ty.js']);
  eleventy.addExtension('11ty.mjs', { key: '11ty.js' });
  eleventy.amendLibrary('md', configureMarkdown);
  eleventy.addGlobalData('layout', 'layout.11ty.mjs');
  eleventy.addGlobalData(
    'permalink',
    () =>
      ({ page }) =>
        htmlName(`${page.filePathStem}.md`),
  );
  eleventy.addTemplate('search.11ty.js', {
    data: {
      layout: false,
      permalink: 'search.json',
      eleventyExcludeFromCollections: true,
      eleventyImport: { collections: ['all'] },
    },
    render: ({ collections }) => JSON.stringify(collections.all.flatMap(searchSections)),
  });
}
