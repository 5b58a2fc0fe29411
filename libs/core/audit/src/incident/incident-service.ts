import { OneAtATime, reauthorize } from '@coffer/core-api';
import type { CoreRequestContext, KnownParts, Router } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import { NodeScans } from '../search/node-scans.ts';
import type { NodeScansDeps } from '../search/node-scans.ts';
import { searchableDevice } from '../search/searchable-device.ts';
import { reportOf } from './incident-report.ts';
import type { IncidentReport } from './incident-report.ts';
import { IncidentResponse } from './incident-response.ts';
import type { Actions } from './incident-response.ts';
import { Investigation } from './investigation.ts';
import type { Subject } from './investigation.ts';

export type IncidentDeps = NodeScansDeps & Pick<KnownParts, 'tokens' | 'leases' | 'namespaces' | 'mounts' | 'router'>;

/** What a client asks about. Times in milliseconds since 1970. */
export interface IncidentQuery {
  readonly subject: Subject;
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
  /** Name of the audit device; undefined: one that keeps files. */
  readonly device: string | undefined;
}

/** Leaves time for the actions within `default_max_request_duration`. */
const SEARCH_MS = 40_000;
const OWN_TOKEN = 'your own token is among those to be revoked: respond with a token that does not descend from them';

/** Reports what a leaked token and its descendants did, and contains the damage. Runs on the active node. */
export class IncidentService {
  readonly router: Router;
  readonly #deps: IncidentDeps;
  readonly #scans: NodeScans;
  readonly #turns: OneAtATime;

  constructor(deps: IncidentDeps) {
    this.#deps = deps;
    this.router = deps.router;
    this.#scans = new NodeScans(deps, 'audit-trace');
    this.#turns = new OneAtATime('another incident report is in progress; try again', deps.clock);
  }

  start(): void {
    this.#scans.start();
  }

  /**
   * Covers the namespace of the request and those below it.
   *
   * @param actions left out: nothing is changed
   * @throws RequestError `bad-request` without a searchable device, or if the caller would revoke itself
   */
  handle(query: IncidentQuery, context: CoreRequestContext, actions?: Actions): Promise<IncidentReport> {
    const { subject, sinceMs, untilMs } = query;
    const { namespace, signal } = context.request;
    return this.#turns.take(context.request, async () => {
      const deps = { ...this.#deps, scans: this.#scans };
      const device = await searchableDevice(deps.audit, query.device);
      const investigation = new Investigation(deps, subject, { device, namespace, sinceMs, untilMs, signal });
      await investigation.run(SEARCH_MS);
      // A batch token ends with its parent.
      const own = context.token?.type === 'batch' ? context.token.parent : context.token?.saltedId;
      const isOwn = investigation.family.tokens.some(({ stored }) => stored && stored.saltedId === own);
      if (isOwn && actions?.revoke) throw badRequest(OWN_TOKEN);
      // The search took time: the caller may have lost its rights.
      await reauthorize(context);
      const findings = await new IncidentResponse(deps, investigation, actions).run();
      return reportOf(investigation, findings, deps.clock.nowMs(), isOwn ? [OWN_TOKEN] : []);
    });
  }
}
