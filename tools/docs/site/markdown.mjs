/** Renders Markdown as GitHub does, for a site whose content security policy allows no inline style or script. */
import { posix } from 'node:path';
import Slugger from 'github-slugger';
import { htmlName } from './pages.mjs';

/** Points links at the built pages. A link to a file outside docs/ keeps only its text. */
function rewriteLinks(tokens, source) {
  let isOutside = false;
  for (const token of tokens) {
    if (token.type === 'link_close') token.hidden = isOutside;
    if (token.type !== 'link_open') continue;
    const [, path, anchor] = /^([^#]*)(.*)$/.exec(token.attrGet('href'));
    const isLocal = path !== '' && !/^\w+:/.test(path);
    isOutside = isLocal && !posix.join(posix.dirname(source), path).startsWith('docs/');
    token.hidden = isOutside;
    if (isLocal) token.attrSet('href', htmlName(path) + anchor);
  }
}

/** @param markdown an instance of markdown-it */
export function configureMarkdown(markdown) {
  markdown.set({ html: false });
  markdown.core.ruler.push('site', ({ tokens, env }) => {
    const slugger = new Slugger();
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'inline') rewriteLinks(token.children, env.page.inputPath);
      if (token.type === 'th_open' || token.type === 'td_open') token.attrs = null;
      if (token.type === 'heading_open')
        token.attrSet('id', slugger.slug(tokens[index + 1].children.map(({ content }) => content).join('')));
    }
  });
}
