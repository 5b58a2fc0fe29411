import { HighlightStyle } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

/** All colours are those of the page, in both schemes: its properties reach into the editor. */
export const colours = HighlightStyle.define([
  { tag: tags.comment, color: 'var(--ink-3)' },
  { tag: [tags.keyword, tags.propertyName], color: 'var(--accent)' },
  { tag: [tags.number, tags.bool, tags.null, tags.atom], color: 'var(--warn)' },
  { tag: tags.string, color: 'var(--ink)' },
]);

/** Wavy lines are text decorations: the usual ones are images that the policy of the page stops. */
const wavy = (colour: string): Readonly<Record<string, string>> => ({
  backgroundImage: 'none',
  textDecoration: `underline wavy ${colour}`,
  textUnderlineOffset: '3px',
});

export const theme = EditorView.theme({
  '&': { color: 'var(--ink)', font: '0.78125rem/1.68 var(--mono)', minHeight: 'inherit', maxHeight: 'inherit' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: 'inherit', minHeight: 'inherit' },
  '.cm-content': { padding: '12px 0', caretColor: 'var(--ink)' },
  '.cm-line': { padding: '0 8px' },
  '.cm-placeholder': { color: 'var(--ink-3)' },
  '.cm-gutters': { border: '0', background: 'none', color: 'var(--ink-3)' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '36px', padding: '0 10px 0 0' },
  '.cm-lineNumbers .fresh': { boxShadow: 'inset -2px 0 var(--accent)', color: 'var(--accent)', fontWeight: '700' },
  '&.cm-focused .cm-matchingBracket': { background: 'var(--chosen)' },
  '&.cm-focused .cm-nonmatchingBracket': { background: 'none', color: 'var(--bad)' },
  '.cm-lintRange-error': wavy('var(--bad)'),
  '.cm-lintRange-warning': wavy('var(--warn)'),
  '.cm-lintRange-active': { background: 'var(--chosen)' },
  '.cm-tooltip, .cm-panels': {
    border: '1px solid var(--edge)',
    background: 'var(--raised)',
    color: 'var(--ink)',
  },
  '.cm-diagnostic': { maxWidth: '480px', padding: '6px 10px', font: 'var(--small)', whiteSpace: 'normal' },
  '.cm-diagnostic-error': { borderLeft: '3px solid var(--bad)' },
  '.cm-diagnostic-warning': { borderLeft: '3px solid var(--warn)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { font: '0.75rem/1.6667 var(--mono)' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': { background: 'var(--fill)', color: 'var(--on-fill)' },
  '.cm-completionDetail': { color: 'inherit' },
});
