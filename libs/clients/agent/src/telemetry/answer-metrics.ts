import type { IncomingMessage, ServerResponse } from 'node:http';
import { metricsJson, prometheusText } from '@coffer/metrics';
import { Refusal } from '../proxy/refusal.ts';
import type { AgentWorld } from '../world.ts';

/** Prometheus says so in `Accept`, and needs no `format` then. */
const OF_PROMETHEUS = /^application\/openmetrics-text|prometheus\/telemetry/;

/** `GET /agent/v1/metrics`. @throws Refusal */
export function answerMetrics(
  { method, url = '', headers }: IncomingMessage,
  response: ServerResponse,
  { metrics, clock }: AgentWorld,
): void {
  if (method !== 'GET') throw new Refusal(405, 'expected GET');
  const format = new URLSearchParams(url.split('?')[1]).get('format') ?? '';
  if (format !== '' && format !== 'prometheus')
    throw new Refusal(400, `metric response format ${JSON.stringify(format)} unknown: expected "prometheus" or none`);
  const isText = format === 'prometheus' || OF_PROMETHEUS.test(headers.accept ?? '');
  response.writeHead(200, {
    'Content-Type': isText ? 'text/plain; version=0.0.4; charset=utf-8' : 'application/json',
    'Cache-Control': 'no-store',
  });
  response.end(isText ? prometheusText(metrics.figures()) : metricsJson(metrics.figures(), clock.nowMs()));
}
