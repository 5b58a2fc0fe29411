import { CertificateGate } from '@coffer/handshakes';
import { FairRoom, systemClock } from '@coffer/kernel';
import { BodyBudget } from './body-budget.ts';
import { ReadThrottle } from './read-throttle.ts';
import { AdmissionScheduler } from './admission-scheduler.ts';
import { RequestBatches } from '../request-batches.ts';

/** Connections that a node has at most, however many descriptors there are: each takes memory, more with TLS. */
export const CONNECTIONS_MAX = 10_000;

/** What clients share, and have no more of by using several listeners of a node, or other nodes. */
export class GatewayLimits {
  readonly connections: FairRoom;
  readonly bodies = new BodyBudget();
  readonly admission: AdmissionScheduler;
  readonly batches = new RequestBatches(systemClock, () => this.admission.accepts.isDraining);
  readonly certificates: CertificateGate;
  readonly readThrottle = new ReadThrottle(() => this.admission.hasActiveClients);

  constructor(connectionsMax = CONNECTIONS_MAX) {
    this.connections = new FairRoom(connectionsMax);
    const isNearLimit = (): boolean => this.connections.used > connectionsMax / 2;
    this.admission = new AdmissionScheduler(undefined, undefined, systemClock, isNearLimit);
    this.certificates = new CertificateGate(this.admission);
  }
}
