/** Watches the requests of a page from within it. Routing them through Playwright would turn the browser's cache off. */

/**
 * Runs in a page, before its scripts. While `walk.isHolding`, a write gets no response and never reaches the server, so
 * the screens stay as they are. `walk.release()` rejects the held writes, and returns them.
 */
export function watchRequests() {
  const QUESTION =
    /^(sys\/(capabilities|dependents|internal\/|policies\/(trial|impact|preview)|secrets\/search|wrapping\/lookup|leases\/lookup|control-group\/(request|review)$)|auth\/token\/lookup)/;
  const held = [];
  const walk = {
    isHolding: false,
    pending: 0,
    denied: [],
    release: () =>
      held.splice(0).map(({ request, respond }) => {
        respond(Response.json({ errors: ['The test rejects this write'] }, { status: 400 }));
        return request;
      }),
  };
  const send = window.fetch;
  window.walk = walk;
  window.fetch = async (url, init = {}) => {
    const { method = 'GET', body = '' } = init;
    const path = String(url).replace(/^.*?\/v1\//, '');
    // Reading dynamic credentials creates them.
    const isWrite = method === 'GET' ? /\/creds\//.test(path) : !QUESTION.test(path);
    // Only queries have a signal.
    if (walk.isHolding && isWrite && !init.signal)
      return new Promise((respond) => held.push({ request: { line: `${method} ${path}`, body }, respond }));
    walk.pending++;
    try {
      const response = await send(url, init);
      if (response.status === 403) walk.denied.push(path);
      return response;
    } finally {
      walk.pending--;
    }
  };
}

/** Waits until the page has had no request under way, and nothing loading, for a few frames. */
export const settle = (page, frames = 4) =>
  page.evaluate(async (wanted) => {
    const untilMs = performance.now() + 60_000;
    for (let quiet = 0; quiet < wanted;) {
      if (performance.now() > untilMs) throw new Error('The page does not come to rest');
      await new Promise(requestAnimationFrame);
      const isLoading = [...document.querySelectorAll('.wait')].some((wait) => !wait.closest('[hidden]'));
      quiet = window.walk.pending > 0 || (isLoading && !window.walk.isHolding) ? 0 : quiet + 1;
    }
  }, frames);
