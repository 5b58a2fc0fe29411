/**
 * The next piece of a stream. With one promise for each: a race with one for all would hold them to the end.
 *
 * @throws the reason of the signal as soon as it is aborted, also in the middle of waiting
 */
export function nextPiece<T>(pieces: AsyncIterator<T>, signal: AbortSignal): Promise<IteratorResult<T>> {
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason as Error);
    if (signal.aborted) return giveUp();
    signal.addEventListener('abort', giveUp, { once: true });
    pieces
      .next()
      .finally(() => signal.removeEventListener('abort', giveUp))
      .then(resolve, reject);
  });
}
