import { autocompletion, closeBrackets, closeBracketsKeymap, completionKeymap } from '@codemirror/autocomplete';
import type { CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { bracketMatching, indentOnInput, syntaxHighlighting } from '@codemirror/language';
import { lintKeymap, setDiagnostics } from '@codemirror/lint';
import { Compartment, EditorState, RangeSet } from '@codemirror/state';
import type { Extension } from '@codemirror/state';
import { EditorView, GutterMarker, gutterLineClass, keymap, lineNumbers, placeholder } from '@codemirror/view';
import { useEffect, useLayoutEffect, useRef } from 'react';
import type { ReactElement } from 'react';
import { hcl } from './hcl.ts';
import type { Mark } from './marks.ts';
import { diagnosticOf } from './marks.ts';
import { plainReplacing } from './plain-replacing.ts';
import { colours, theme } from './theme.ts';

export interface CodeMirrorProps {
  /** For who does not see it. */
  readonly label: string;
  readonly language: 'hcl' | 'json';
  readonly text: string;
  /** Undefined: it can only be read. */
  readonly change: ((text: string) => void) | undefined;
  /** Shown while the text is empty. */
  readonly example?: string | undefined;
  /** What is wrong, and where. */
  readonly marks?: readonly Mark[];
  /** Lines that stand out, counted from 0. */
  readonly fresh?: ReadonlySet<number>;
  /** The line to scroll to, counted from 1. */
  readonly line?: number;
  /** What can follow a text, with how much of it that replaces. `isAsked`: somebody pressed Ctrl Space. */
  readonly complete?: (
    before: string,
    isAsked: boolean,
  ) => Promise<{ readonly typed: number; readonly words: readonly string[] } | undefined>;
}

const LANGUAGES: Readonly<Record<CodeMirrorProps['language'], () => Extension>> = { hcl: () => hcl, json };

class Fresh extends GutterMarker {
  override readonly elementClass = 'fresh';
}
const FRESH = new Fresh();

function freshLines({ doc }: EditorState, lines: ReadonlySet<number>): Extension {
  const there = [...lines].filter((line) => line < doc.lines).sort((a, b) => a - b);
  return gutterLineClass.of(RangeSet.of(there.map((line) => FRESH.range(doc.line(line + 1).from))));
}

async function completed({ complete }: CodeMirrorProps, context: CompletionContext): Promise<CompletionResult | null> {
  const found = await complete?.(context.state.sliceDoc(0, context.pos), context.explicit);
  if (!found) return null;
  return { from: context.pos - found.typed, options: found.words.map((label) => ({ label })) };
}

/**
 * CodeMirror in a tree of its own: there it takes its styles by `adoptedStyleSheets`, which the policy of the page lets
 * through. What is typed lies in it and with its owner, and goes with it.
 */
export default function CodeMirror(props: CodeMirrorProps): ReactElement {
  const { label, language, text, change, marks, fresh, line = 0 } = props;
  const place = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const lines = useRef(new Compartment());
  const now = useRef(props);
  now.current = props;
  const isReadOnly = change === undefined;

  useEffect(() => {
    const host = place.current;
    if (!host) return undefined;
    const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
    const extensions = [
      lineNumbers(),
      now.current.example === undefined ? [] : placeholder(now.current.example),
      history(),
      indentOnInput(),
      bracketMatching(),
      closeBrackets(),
      plainReplacing,
      LANGUAGES[language](),
      syntaxHighlighting(colours),
      theme,
      autocompletion({ override: [(context) => completed(now.current, context)], icons: false }),
      // Tab goes on to what comes next, as everywhere.
      keymap.of([...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap, ...completionKeymap, ...lintKeymap]),
      lines.current.of([]),
      EditorState.readOnly.of(isReadOnly),
      EditorState.tabSize.of(2),
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of(({ docChanged, state }) => {
        const typed = state.doc.toString();
        if (!docChanged || typed === now.current.text) return;
        now.current.change?.(typed);
        // The draft guard listens for it, and the browser sends none for the keys that the editor handles itself.
        host.dispatchEvent(new Event('input'));
      }),
    ];
    const view = new EditorView({ root, parent: root, doc: now.current.text, extensions });
    editor.current = view;
    return () => view.destroy();
  }, [label, language, isReadOnly]);

  // With the very render that brings it: later there may be more in the editor, which its owner has yet to hear.
  useLayoutEffect(() => {
    const view = editor.current;
    if (view && view.state.doc.toString() !== text)
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
  }, [text]);

  useEffect(() => {
    const view = editor.current;
    if (!view) return;
    view.dispatch({ effects: lines.current.reconfigure(fresh ? freshLines(view.state, fresh) : []) });
  }, [fresh, label, language, isReadOnly]);

  useEffect(() => {
    const view = editor.current;
    if (!view) return;
    const { state } = view;
    view.dispatch(
      setDiagnostics(
        state,
        (marks ?? []).flatMap((mark) => diagnosticOf(state.doc, mark) ?? []),
      ),
    );
  }, [marks, label, language, isReadOnly]);

  useEffect(() => {
    const view = editor.current;
    if (!view || !Number.isInteger(line) || line < 1 || line > view.state.doc.lines) return;
    view.dispatch({ effects: EditorView.scrollIntoView(view.state.doc.line(line).from, { y: 'center' }) });
  }, [line, label, language, isReadOnly]);

  return <div ref={place} className="code-editor" data-filled={text !== '' || undefined} />;
}
