import { useEffect, useSyncExternalStore } from 'react';
import type { ReactElement, RefObject } from 'react';
import { useBlocker } from '@tanstack/react-router';
import { Question } from '../parts/question.tsx';
import { confirmDiscard, discardQuestion, hasDraft, hasTypedText, isUserActing, watchForms } from './drafts.ts';

interface Target {
  readonly pathname: string;
  readonly search: unknown;
}

interface Navigation {
  readonly current: Target;
  readonly next: Target;
  readonly action: string;
}

const pageOf = ({ pathname, search }: Target): string => JSON.stringify([pathname, search]);

/** A link to the page itself keeps the draft. Tabs that differ only in the fragment ask through `ChoiceBar`. */
async function shouldBlockFn({ current, next, action }: Navigation): Promise<boolean> {
  const isByHistory = action !== 'PUSH' && action !== 'REPLACE';
  if (pageOf(current) === pageOf(next) || !hasDraft(undefined, isByHistory || isUserActing())) return false;
  return !(await confirmDiscard());
}

const enableBeforeUnload = (): boolean => hasDraft();

/** It takes the key and not the dialog's `cancel` event, which a browser does not let a page refuse twice in a row. */
function askBeforeEscape(event: KeyboardEvent): void {
  if (event.key !== 'Escape' || event.defaultPrevented) return;
  const decide = discardQuestion.get();
  if (decide) {
    event.preventDefault();
    return decide(false);
  }
  const dialog = [...document.querySelectorAll('dialog[open]')].at(-1);
  if (!dialog || !hasTypedText(dialog)) return;
  event.preventDefault();
  void confirmDiscard().then((isConfirmed) => isConfirmed && dialog.dispatchEvent(new Event('cancel')));
}

/** Asks before a link, the browser's history, a reload or Escape drops a draft in `page`. */
export function DraftGuard({ page }: { readonly page: RefObject<HTMLElement | null> }): ReactElement | undefined {
  const decide = useSyncExternalStore(discardQuestion.subscribe, discardQuestion.get);
  useBlocker({ shouldBlockFn, enableBeforeUnload });
  useEffect(() => (page.current ? watchForms(page.current) : undefined), [page]);
  useEffect(() => {
    addEventListener('keydown', askBeforeEscape);
    return () => {
      removeEventListener('keydown', askBeforeEscape);
      discardQuestion.get()?.(false);
    };
  }, []);
  if (!decide) return undefined;
  return (
    <Question
      title="Discard your changes?"
      action="Discard"
      takesAway
      closeLabel="Keep editing"
      act={() => Promise.resolve(decide(true))}
      close={() => decide(false)}
    >
      <p>What you have typed is not saved.</p>
    </Question>
  );
}
