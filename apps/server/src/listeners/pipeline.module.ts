import { Module } from '@nestjs/common';
import { GatewayLimits } from '@coffer/gateway';
import { ForwardSlots, Pipeline, RequestsInFlight } from '@coffer/core-pipeline';
import type { Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { BodyStreams, ClusterForwarder, CofferNode, serveForwarded, siteRequestHandler } from '@coffer/node';
import { LOG } from '../logging/logging.module.ts';
import { NodeModule } from '../node/node.module.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { TelemetryModule } from '../telemetry/telemetry.module.ts';
import { Telemetry } from '../telemetry/telemetry.ts';
import { connectionsMax } from './connection-room.ts';

/** The way of a request (docs/internals/lifecycle.md). Nest makes it, and has no part in what passes through it. */
@Module({
  imports: [NodeModule, TelemetryModule],
  providers: [
    { provide: GatewayLimits, useFactory: () => new GatewayLimits(connectionsMax()) },
    {
      provide: Pipeline,
      inject: [RUNTIME, LOG, STORE, CofferNode, RequestsInFlight, Telemetry, Metrics, GatewayLimits],
      useFactory: makePipeline,
    },
  ],
  exports: [Pipeline, GatewayLimits],
})
export class PipelineModule {}

/** It serves the requests of clients, and those that standbys send here. */
function makePipeline(
  { clock, random }: ServerRuntime,
  log: Log,
  { ha, forward }: Store,
  node: CofferNode,
  inFlight: RequestsInFlight,
  observer: Telemetry,
  meter: Metrics,
  limits: GatewayLimits,
): Pipeline {
  const streams = forward && new BodyStreams(forward, ha.self, clock, random);
  const forwarder = new ClusterForwarder(ha, forward, clock, streams);
  const pipeline = new Pipeline({
    node,
    forwarder,
    slots: forward && new ForwardSlots(ha.self.nodeId, clock, random),
    inFlight,
    observer,
    meter,
    clock,
    log: log.named('core'),
  });
  if (forward && streams) serveForwarded(forward, pipeline, clock, streams, limits);
  node.serveSites(siteRequestHandler(pipeline, clock, limits));
  return pipeline;
}
