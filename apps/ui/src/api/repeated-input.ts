/* A fast server responds between the two clicks of a double click, so disabling a busy button is not enough. */

let starts = 0;

/** Reports that the user's input has started an action or a request. */
export function noteStart(): void {
  starts++;
}

function swallow(event: Event): void {
  event.preventDefault();
  event.stopImmediatePropagation();
}

/** Ignores the rest of a double click or of a held Enter key, once it has started something, on the whole page. */
export function ignoreRepeatedInput(): void {
  let startsBefore = 0;
  const filter = (event: Event, isRepeated: boolean): void => {
    if (!isRepeated) startsBefore = starts;
    else if (starts > startsBefore) swallow(event);
  };
  addEventListener('click', (event) => filter(event, event.detail > 1), { capture: true });
  addEventListener('keydown', (event) => filter(event, event.repeat && event.key === 'Enter'), { capture: true });
}
