/** Search in the browser. The text of the manual is loaded and indexed at the first use. */
import MiniSearch from 'minisearch';

const { document } = globalThis;
const RESULTS_MAX = 30;
const EXCERPT_LENGTH = 220;

const base = document.currentScript.src;
const input = document.querySelector('#search');
const results = document.querySelector('#results');
const [status, list] = results.children;
let loaded;

/** "Policy" is no prefix of "policies", as other singulars are of their plurals. */
const processTerm = (term) => term.toLowerCase().replace(/(?<=..)ies$/, 'y');

async function load() {
  const response = await fetch(new URL('search.json', base));
  if (!response.ok) throw new Error(`status ${response.status}`);
  const sections = await response.json();
  const index = new MiniSearch({ fields: ['page', 'heading', 'text'], processTerm });
  await index.addAllAsync(
    sections.map((section, id) => ({ ...section, id })),
    { chunkSize: 200 },
  );
  return { sections, index };
}

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

function entry({ url, page, heading, text }, [term]) {
  const start = Math.max(0, text.toLowerCase().indexOf(term) - EXCERPT_LENGTH / 4);
  const end = start + EXCERPT_LENGTH;
  const excerpt = `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`;
  const link = element('a', { href: new URL(url, base) }, heading ? `${page} › ${heading}` : page);
  return element('li', {}, link, element('p', {}, excerpt));
}

async function show() {
  results.hidden = input.value.trim() === '';
  if (results.hidden) return;
  status.textContent = 'Searching …';
  try {
    const { sections, index } = await (loaded ??= load());
    const options = {
      prefix: (term) => term.length > 1,
      combineWith: 'AND',
      boost: { page: 2, heading: 3 },
      // The guides come before the many short sections of the API reference.
      boostDocument: (id) => (/^(reference\/api|internals)\//.test(sections[id].url) ? 0.3 : 1),
    };
    const exact = index.search(input.value, options);
    const found = exact.length > 0 ? exact : index.search(input.value, { ...options, fuzzy: 0.3, maxFuzzy: 2 });
    status.textContent = `${found.length} ${found.length === 1 ? 'result' : 'results'}`;
    list.replaceChildren(...found.slice(0, RESULTS_MAX).map(({ id, terms }) => entry(sections[id], terms)));
  } catch (error) {
    loaded = undefined;
    status.textContent = `The search index could not be loaded: ${error.message}`;
  }
}

input.addEventListener('input', show);
// A result on the same page loads no new document.
list.addEventListener('click', ({ target }) => {
  if (!target.closest('a')) return;
  input.value = '';
  results.hidden = true;
});
