import type { RequestHandler } from 'express';

/** What pages need of the node. */
export interface PageSettings {
  /** Headers that operators want pages to have, by their names. */
  uiHeaders(): Promise<ReadonlyMap<string, readonly string[]>>;
}

/** What is not the API: the root leads to the UI, everything unknown is not there, in the API's own form. */
export function pages(settings: PageSettings): RequestHandler {
  return async (request, response) => {
    response.setHeader('cache-control', 'no-store');
    for (const [name, values] of await settings.uiHeaders()) response.setHeader(name, values);
    if ((request.path === '/' || request.path === '/ui') && (request.method === 'GET' || request.method === 'HEAD')) {
      response.redirect(307, '/ui/');
      return;
    }
    response.status(404).setHeader('content-type', 'application/json');
    response.end('{"errors":[]}\n');
  };
}
