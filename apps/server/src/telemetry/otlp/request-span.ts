import { ROOT_CONTEXT, SpanKind, SpanStatusCode, defaultTextMapGetter } from '@opentelemetry/api';
import type { Tracer } from '@opentelemetry/api';
import { W3CTraceContextPropagator, millisToHrTime } from '@opentelemetry/core';
import { prefixOf } from '@coffer/core-router';
import type { AnsweredRequest } from '@coffer/core-pipeline';

const propagator = new W3CTraceContextPropagator();

/**
 * Records the span of a finished request. Of what the client sent it holds the trace's IDs only: a path may contain a
 * token or a name, so the span is named by the mount and the pattern that the mount declares.
 *
 * @param endMs when the response was ready, in milliseconds since 1970
 */
export function recordRequestSpan(tracer: Tracer, finished: AnsweredRequest, endMs: number): void {
  const { request, operation, mount, pattern, status, tookMs } = finished;
  const parent = propagator.extract(ROOT_CONTEXT, { traceparent: request.headers.traceparent }, defaultTextMapGetter);
  const route = mount && `/v1/${mount.namespace.path}${prefixOf(mount)}${pattern ?? ''}`;
  const attributes = {
    'coffer.operation': operation,
    'coffer.request.id': request.id,
    'http.response.status_code': status,
    ...(route === undefined ? {} : { 'http.route': route }),
    ...(mount ? { 'coffer.mount.type': mount.type } : {}),
  };
  const options = { kind: SpanKind.SERVER, startTime: millisToHrTime(endMs - tookMs), attributes };
  const span = tracer.startSpan(route === undefined ? operation : `${operation} ${route}`, options, parent);
  if (status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
  span.end(millisToHrTime(endMs));
}
