import { SerialQueue } from '@coffer/kernel';
import { LinkServer, enabledSite } from '@coffer/replication';
import type { Records, Site } from '@coffer/replication';
import type { ReplicationDeps } from './replication-deps.ts';

/** Keeps this node's server for other sites in step with the records: its identity, and whom it trusts. */
export class SitePort {
  readonly #deps: ReplicationDeps;
  readonly #records: () => Records;
  readonly #leader: () => Site | undefined;
  readonly #turns = new SerialQueue();
  #open: { readonly certificate: string; readonly server: LinkServer } | undefined;

  constructor(deps: ReplicationDeps, records: () => Records, leader: () => Site | undefined) {
    this.#deps = deps;
    this.#records = records;
    this.#leader = leader;
  }

  update(): Promise<void> {
    return this.#turns.take(async () => {
      const site = enabledSite(this.#records());
      if (this.#open?.certificate !== site?.identity.certificate) {
        this.#open?.server.close();
        this.#open = undefined;
        this.#deps.sharePort(undefined);
      }
      if (!site) return;
      this.#open ??= {
        certificate: site.identity.certificate,
        server: await LinkServer.create(site, {
          ...this.#deps,
          callsOf: (certificate) => this.#leader()?.callsOf(certificate),
          activeAddress: () => this.#activeAddress(),
        }),
      };
      const { sites = [], activations = [], revoked } = this.#records().set ?? {};
      const trusted = [...sites, ...activations, ...(site.primary ? [site.primary] : [])];
      this.#open.server.trust([...new Set(trusted.map(({ certificate }) => certificate))], revoked);
      this.#deps.sharePort(this.#open.server);
    });
  }

  /** Where a site has one address for others, those of its nodes may be out of their reach. */
  #activeAddress(): string | undefined {
    const state = this.#deps.raft.state();
    const isDirect = enabledSite(this.#records())?.advertised === undefined;
    return isDirect && state.role === 'standby' ? state.leader?.clusterAddress : undefined;
  }
}
