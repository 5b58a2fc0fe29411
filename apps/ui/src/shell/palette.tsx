import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react';
import type { KeyboardEvent, ReactElement } from 'react';
import { Icon } from '../parts/icon.tsx';
import { useFound } from '../secrets/use-found.ts';
import { noMatch } from '../words/searched.ts';
import { ranked } from './ranked.ts';
import { useChoices } from './choices.ts';
import './palette.css';

interface PaletteProps {
  readonly lock: () => void;
  readonly close: () => void;
}

function Notices({ texts }: { readonly texts: readonly string[] }): readonly ReactElement[] {
  return texts.map((text) => (
    <p key={text} className="palette-keys" role="status">
      {text}
    </p>
  ));
}

/** Finds a screen, a secret, a policy or an action by some letters of it. */
export function Palette({ lock, close }: PaletteProps): ReactElement {
  const dialog = useRef<HTMLDialogElement>(null);
  const [query, setQuery] = useState('');
  const { paths, warnings } = useFound(query);
  const choices = useChoices(lock, query, paths);
  const [at, setAt] = useState(0);
  const hits = useMemo(() => ranked(choices, query), [choices, query]);
  useLayoutEffect(() => {
    const before = document.activeElement;
    dialog.current?.showModal();
    return () => {
      if (before instanceof HTMLElement) before.focus();
    };
  }, []);
  useEffect(() => {
    document.getElementById(`hit-${String(at)}`)?.scrollIntoView({ block: 'nearest' });
  }, [at]);
  const choose = (index: number): void => {
    const hit = hits[index];
    if (!hit) return;
    close();
    hit.run();
  };
  const key = (event: KeyboardEvent): void => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0 && hits.length > 0) setAt((at + step + hits.length) % hits.length);
    else if (event.key === 'Enter') choose(at);
    else return;
    event.preventDefault();
  };
  return (
    <dialog
      ref={dialog}
      className="palette"
      aria-label="Search or run"
      onCancel={close}
      onClick={(event) => event.target === dialog.current && close()}
    >
      <label>
        <Icon name="search" />
        <span className="hide">Search or run</span>
        <input
          role="combobox"
          aria-expanded="true"
          aria-controls="hits"
          aria-autocomplete="list"
          aria-activedescendant={hits.length > 0 ? `hit-${String(at)}` : undefined}
          placeholder="Secret, policy, user, group, engine, page or action"
          autoComplete="off"
          spellCheck={false}
          value={query}
          onKeyDown={key}
          onChange={(event) => {
            setQuery(event.target.value);
            setAt(0);
          }}
        />
      </label>
      <div id="hits" className="hits" role="listbox" aria-label="Results">
        {hits.map((hit, index) => (
          <div
            key={`${hit.group} ${hit.name}`}
            id={`hit-${String(index)}`}
            role="option"
            aria-selected={index === at}
            onClick={() => choose(index)}
          >
            <span>{hit.name}</span>
            <small>{hit.note ?? hit.group}</small>
          </div>
        ))}
      </div>
      <Notices texts={hits.length === 0 ? [noMatch('items that you have access to', query), ...warnings] : warnings} />
      <p className="palette-keys" aria-hidden="true">
        <span>
          <kbd>↑</kbd> <kbd>↓</kbd> select
        </span>
        <span>
          <kbd>Enter</kbd> open
        </span>
        <span>
          <kbd>Esc</kbd> close
        </span>
      </p>
    </dialog>
  );
}
