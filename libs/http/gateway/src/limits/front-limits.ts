import { CertificateGate } from '@coffer/handshakes';
import { FairRoom } from '@coffer/kernel';
import { BodyBudget } from './body-budget.ts';
import { Intake } from './intake.ts';
import { LoopTurns } from './loop-turns.ts';
import { RequestBatches } from '../request-batches.ts';

/** Connections that a node has at most, however many descriptors there are: each takes memory, more with TLS. */
export const CONNECTIONS_MAX = 10_000;

/** What clients share, and have no more of by using several listeners of a node, or other nodes. */
export class FrontLimits {
  readonly connections: FairRoom;
  readonly bodies = new BodyBudget();
  readonly turns = new LoopTurns();
  readonly batches = new RequestBatches();
  readonly certificates = new CertificateGate(this.turns);
  readonly intake = new Intake(() => this.turns.othersAsk);

  constructor(connectionsMax = CONNECTIONS_MAX) {
    this.connections = new FairRoom(connectionsMax);
  }
}
