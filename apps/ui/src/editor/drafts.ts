/*
 * Knows what the user would lose by leaving. Text that is typed into any form counts by itself, so a new screen cannot
 * forget it. An editor that is no form, or whose draft outlives a submit, registers with `useDraftGuard`.
 */
import { useCallback, useEffect, useId } from 'react';
import { Observable } from '../api/observable.ts';

/** A choice is quickly made again, and a search is no draft. */
const TEXT_CONTROL = 'textarea, .code-editor, input:not([type=checkbox], [type=radio], [type=search], [role=search] *)';
const SHOWN_ERROR = '.refused[role=alert]:not(:empty), [aria-invalid=true]';

/** Of the forms that the user has typed into: whether they were submitted since. */
const isSubmitted = new WeakMap<HTMLFormElement, boolean>();
/** The editors that have unsaved changes. */
const editors = new Set<string>();
/** The user has just agreed to leave, so the navigation that follows does not ask again. */
let isLeaving = false;

const formsIn = (scope: Element): readonly HTMLFormElement[] => [...scope.querySelectorAll('form')];

/** Follows typing and submits in the forms of `page`. @returns a function that stops it */
export function watchForms(page: Element): () => void {
  const typed = ({ target }: Event): void => {
    const form = target instanceof Element && target.matches(TEXT_CONTROL) && target.closest('form');
    if (form) isSubmitted.set(form, false);
  };
  const submitted = ({ target }: Event): void => {
    if (target instanceof HTMLFormElement && isSubmitted.has(target)) isSubmitted.set(target, true);
  };
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  page.addEventListener('input', typed, options);
  page.addEventListener('paste', typed, options);
  page.addEventListener('submit', submitted, options);
  return () => listening.abort();
}

/** A code editor keeps its text in a shadow tree. */
const isFilled = (control: Element): boolean =>
  'value' in control ? control.value !== '' : control.hasAttribute('data-filled');

const hasText = (form: HTMLFormElement): boolean =>
  isSubmitted.has(form) && [...form.querySelectorAll(TEXT_CONTROL)].some(isFilled);

/** Submitted text is a draft again while its form shows an error. */
const isUnsaved = (form: HTMLFormElement): boolean =>
  hasText(form) && (isSubmitted.get(form) === false || form.querySelector(SHOWN_ERROR) !== null);

/** Whether the user has typed into a dialog. It closes by itself once that is saved. */
export const hasTypedText = (dialog: Element): boolean => formsIn(dialog).some(hasText);

/** Whether leaving would drop a draft. @param scope limits it to the forms within an element */
export function hasDraft(scope?: Element): boolean {
  if (isLeaving) return false;
  return (!scope && editors.size > 0) || formsIn(scope ?? document.body).some(isUnsaved);
}

/** The open question. Its function takes the user's decision. */
export const discardQuestion = new Observable<((isConfirmed: boolean) => void) | undefined>(undefined);

/** Asks whether to discard a draft. Without a shell to show the question, the draft is kept. */
export function confirmDiscard(): Promise<boolean> {
  discardQuestion.get()?.(false);
  if (!discardQuestion.isObserved) return Promise.resolve(false);
  return new Promise((resolve) => {
    const decide = (isConfirmed: boolean): void => {
      if (discardQuestion.get() !== decide) return;
      discardQuestion.set(undefined);
      isLeaving = isConfirmed;
      setTimeout(() => (isLeaving = false));
      resolve(isConfirmed);
    };
    discardQuestion.set(decide);
  });
}

/** Runs `leave` at once if that drops no draft, and otherwise after the user has agreed. @param scope see `hasDraft` */
export function leaveDrafts(leave: () => void, scope?: Element): void {
  if (!hasDraft(scope)) return leave();
  void confirmDiscard().then((isConfirmed) => {
    if (isConfirmed) leave();
  });
}

/**
 * Asks before the user leaves an editor with unsaved changes.
 *
 * @returns a function that ends the guard at once: call it after a save, before navigating
 */
export function useDraftGuard(isChanged: boolean): () => void {
  const id = useId();
  const release = useCallback(() => void editors.delete(id), [id]);
  useEffect(() => {
    if (isChanged) editors.add(id);
    return release;
  }, [id, isChanged, release]);
  return release;
}
