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
/** The forms whose action is running. */
const running = new Set<EventTarget>();
let lastSubmit: Event | undefined;
/** The browser is handling a click or a key. */
let isUserEvent = false;

const formsIn = (scope: Element): readonly HTMLFormElement[] => [...scope.querySelectorAll('form')];

/** Follows typing and submits in the forms of `page`. @returns a function that stops it */
export function watchForms(page: Element): () => void {
  const typed = ({ target }: Event): void => {
    const form = target instanceof Element && target.matches(TEXT_CONTROL) && target.closest('form');
    if (form) isSubmitted.set(form, false);
  };
  const submitted = (event: Event): void => {
    const { target } = event;
    lastSubmit = event;
    if (target instanceof HTMLFormElement && isSubmitted.has(target)) isSubmitted.set(target, true);
  };
  const acted = (): void => {
    isUserEvent = true;
    setTimeout(() => (isUserEvent = false));
  };
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  page.addEventListener('input', typed, options);
  page.addEventListener('paste', typed, options);
  page.addEventListener('submit', submitted, options);
  document.addEventListener('click', acted, options);
  document.addEventListener('keydown', acted, options);
  return () => listening.abort();
}

/** Runs an action. If a form's submit has started it, the form's text is a draft until it ends. */
export async function guardingSubmit<T>(act: () => T | Promise<T>): Promise<T> {
  const form = lastSubmit?.eventPhase === Event.NONE ? undefined : lastSubmit?.target;
  if (!form) return act();
  // A navigation that follows from this click is the action's own.
  isUserEvent = false;
  running.add(form);
  try {
    return await act();
  } finally {
    running.delete(form);
  }
}

/** Tells a navigation by the user from one by an action, such as to the object that it has created. */
export const isUserActing = (): boolean => isUserEvent;

/** A code editor keeps its text in a shadow tree. */
const isFilled = (control: Element): boolean =>
  'value' in control ? control.value !== '' : control.hasAttribute('data-filled');

const hasText = (form: HTMLFormElement): boolean =>
  isSubmitted.has(form) && [...form.querySelectorAll(TEXT_CONTROL)].some(isFilled);

/** Submitted text is a draft again while its form shows an error. */
const isUnsaved = (form: HTMLFormElement): boolean =>
  isSubmitted.get(form) === false || form.querySelector(SHOWN_ERROR) !== null;

/** Whether the user has typed into a dialog. It closes by itself once that is saved. */
export const hasTypedText = (dialog: Element): boolean => formsIn(dialog).some(hasText);

/**
 * Whether leaving would drop a draft.
 *
 * @param scope limits it to the forms within an element
 * @param isByUser false if a running action may be what leaves the page
 */
export function hasDraft(scope?: Element, isByUser = true): boolean {
  if (isLeaving) return false;
  if (!scope && editors.size > 0) return true;
  const filled = formsIn(scope ?? document.body).filter(hasText);
  return filled.some((form) => isUnsaved(form) || (isByUser && running.has(form)));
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
