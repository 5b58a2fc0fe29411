import { useState } from 'react';
import type { ReactElement } from 'react';
import { flushSync } from 'react-dom';
import { useQuery } from '@tanstack/react-query';
import { sentenceOf } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';
import { isWithin, namespace, signInNamespace, trimNamespace } from '../api/namespace.ts';
import { fieldError } from '../parts/field-error.ts';
import { Icon } from '../parts/icon.tsx';
import { Question } from '../parts/question.tsx';
import { switchNamespace } from './switch-namespace.ts';

const SHOWN_MAX = 8;

/** Shows the namespace of this tab, and leads to another. */
export function NamespaceSwitcher(): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button className="switcher" type="button" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <Icon name="namespaces" />
        <span title={namespace()}>
          <small>Namespace</small> {namespace() || 'root'}
        </span>
        <Icon name="down" />
      </button>
      {isOpen && <SwitchDialog close={() => setOpen(false)} />}
    </>
  );
}

const isReachable = (path: string): boolean => isWithin(path, signInNamespace());

/** The ancestors of this tab's namespace, and the children in which the token has any access. */
function useNeighbours(): { readonly paths: readonly string[]; readonly error: Error | null } {
  const here = namespace();
  const { data, error } = useQuery({
    queryKey: ['namespaces', 'visible'],
    queryFn: ({ signal }) => askData('GET sys/internal/ui/namespaces', {}, { signal }),
    retry: false,
  });
  const names = here === '' ? [] : here.split('/');
  const ancestors = names.map((_, at) => names.slice(0, at).join('/')).filter(isReachable);
  const children = (data?.keys ?? []).filter(Boolean).map((key) => trimNamespace(`${here}/${key}`));
  return { paths: [...ancestors, ...children], error };
}

function SwitchDialog({ close }: { readonly close: () => void }): ReactElement {
  const { paths, error } = useNeighbours();
  const [text, setText] = useState('');
  const typed = trimNamespace(text.trim());
  const found = paths.filter((path) => (path || 'root').toLowerCase().includes(typed.toLowerCase()));
  const go = async (): Promise<void> => {
    const path = typed.replace(/^root(\/|$)/, '');
    if (!isReachable(path))
      throw fieldError(
        'Full path',
        `you signed in to ${signInNamespace()}. Sign in again to use a namespace outside it`,
      );
    await switchNamespace(path);
  };
  const choose = (path: string, form: HTMLFormElement | null): void => {
    flushSync(() => setText(path || 'root'));
    form?.requestSubmit();
  };
  return (
    <Question title="Switch namespace" action="Switch" isReady={typed !== ''} act={go} close={close}>
      <label className="field">
        Full path
        <input
          autoComplete="off"
          spellCheck={false}
          placeholder="Type a path, or filter the list"
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
      </label>
      <ul className="switcher-choices">
        {found.slice(0, SHOWN_MAX).map((path) => (
          <li key={path}>
            <button type="button" onClick={({ currentTarget }) => choose(path, currentTarget.form)}>
              {path || 'root'}
            </button>
          </li>
        ))}
      </ul>
      {found.length > SHOWN_MAX && <p>{(found.length - SHOWN_MAX).toLocaleString('en-GB')} more. Type to filter.</p>}
      {error && <p>Child namespaces could not be listed. {sentenceOf(error)}</p>}
    </Question>
  );
}
