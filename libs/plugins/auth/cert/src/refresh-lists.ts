import { isDeepStrictEqual } from 'node:util';
import { RequestError } from '@coffer/sdk';
import type { CertLogins } from './cert-logins.ts';
import { authoritiesIn, fetchList } from './lists.path.ts';
import { readingList } from './read-list.work.ts';
import { ANY_ISSUER, lists } from './revocations.ts';

/** See `deadlineOf`. A stored list that names no nextUpdate stays good; an imported one was never fetched. */
function noteFailure({ mount }: CertLogins, name: string, url: string): Promise<void> {
  return mount.transact(async (view) => {
    const list = await lists.get(view, name);
    if (list?.url !== url || list.thisUpdateMs !== undefined || list.failingSinceMs !== undefined) return;
    if (list.nextUpdateMs !== undefined || list.issuerName === ANY_ISSUER)
      lists.put(view, name, { ...list, failingSinceMs: mount.clock.nowMs() });
  });
}

/**
 * Fetches the revocation lists that are due. Where a server is away, the former list holds, and the next round tries
 * again.
 */
export async function refreshLists(engine: CertLogins, signal: AbortSignal): Promise<void> {
  const { mount } = engine;
  for (const name of await lists.list(mount.view)) {
    const { url, nextUpdateMs = 0 } = (await lists.get(mount.view, name)) ?? {};
    if (url === undefined || nextUpdateMs > mount.clock.nowMs()) continue;
    try {
      const bytes = await fetchList(engine, url, signal);
      const list = await mount.offLoop(readingList, bytes, await authoritiesIn(mount.view));
      if (typeof list === 'string') throw new RequestError('outside-failed', list);
      await mount.transact(async (view) => {
        const former = await lists.get(view, name);
        const next = { ...list, url };
        // It may have been removed or replaced meanwhile. The same list is not written: all nodes would read it anew.
        if (former?.url === url && !isDeepStrictEqual(former, next)) lists.put(view, name, next);
      });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      mount.log.warn('CRL is out of date and could not be refreshed; the previous one stays in use', {
        name,
        url,
        reason: error.message,
      });
      await noteFailure(engine, name, url);
    }
  }
}
