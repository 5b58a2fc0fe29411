import type { Log } from '@coffer/kernel';
import { loadOnce } from '@coffer/kernel';
import type { ProbedNode } from '../health/probes.ts';
import type { InterfaceFiles } from '../interface/built-interface.ts';
import type { Serve } from './page-application.ts';
import type { PageSettings } from './page-settings.ts';

/**
 * Everything that is not the API. It is loaded with the first request for it: a node that is asked for secrets only
 * does without Express, which is a fifth of the code of a start.
 *
 * @param files reads the interface; undefined: this node has none
 */
export function pagesWhenAsked(
  node: ProbedNode & PageSettings,
  log: Log,
  files?: () => Promise<InterfaceFiles>,
): Serve {
  const application = loadOnce(async (): Promise<Serve> => {
    const { pageApplication } = await import('./page-application.ts');
    return pageApplication(node, log, files);
  });
  return (message, response) => {
    application()
      .then((serve) => serve(message, response))
      .catch((error: unknown) => {
        log.error('failed to serve a page', { error });
        response.writeHead(500).end();
      });
  };
}
