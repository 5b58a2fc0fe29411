/** Traces and metrics at a receiver that decodes OTLP, configured by the standard variables. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

const [TRACE, PARENT] = ['a1'.repeat(16), 'b2'.repeat(8)];
const QUICKLY = { OTEL_METRIC_EXPORT_INTERVAL: '300', OTEL_BSP_SCHEDULE_DELAY: '50' };
const hex = (base64) => Buffer.from(base64 ?? '', 'base64').toString('hex');
const attributesOf = ({ attributes }) =>
  Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));

let receiver;
let ports;
let received = [];
before(async () => {
  const programs = pythonPrograms('e2e-otlp', join(import.meta.dirname, 'otlp-requirements.txt'));
  receiver = spawn(join(programs, 'python'), [join(import.meta.dirname, 'otlp-receiver.py')], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(receiver.stdout);
  ports = JSON.parse((await once(lines, 'line'))[0]);
  lines.on('line', (line) => received.push(JSON.parse(line)));
});
after(() => receiver?.kill());

const spans = () => received.flatMap(({ message }) => message.resourceSpans?.[0].scopeSpans[0].spans ?? []);
const metric = (name) =>
  received
    .flatMap(({ message }) => message.resourceMetrics?.[0].scopeMetrics[0].metrics ?? [])
    .findLast((one) => one.name === name);
const spanIn = (traceId) => spans().find((span) => hex(span.traceId) === traceId);

async function withServer(env, test) {
  received = [];
  const server = await startDevServer({ env: { ...QUICKLY, ...env } });
  const read = (headers) => call(server.url, 'GET', 'secret/data/canary', { token: 'root', headers });
  try {
    await test(read, server);
  } finally {
    await server.stop();
  }
}

for (const [protocol, contentType] of [
  [undefined, 'application/json'],
  ['http/protobuf', 'application/x-protobuf'],
  ['grpc', 'application/grpc'],
])
  it(`exports traces and metrics as ${contentType}`, () =>
    withServer(
      {
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${protocol === 'grpc' ? ports.grpc : ports.http}`,
        ...(protocol ? { OTEL_EXPORTER_OTLP_PROTOCOL: protocol } : {}),
        OTEL_EXPORTER_OTLP_HEADERS: 'x-api-key=k',
        OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
        OTEL_SERVICE_NAME: 'secrets',
        OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=test',
      },
      async (read) => {
        await read({ traceparent: `00-${TRACE}-${PARENT}-01`, tracestate: 'canary=canary' });
        await read({ traceparent: '00-canary-canary-01' });
        const span = await eventually('the span', async () => spanIn(TRACE));
        assert.deepEqual(
          [span.name, span.kind, hex(span.parentSpanId), attributesOf(span)['http.response.status_code']],
          ['read /v1/secret/data/:path*', 'SPAN_KIND_SERVER', PARENT, 404],
        );
        await eventually('a new trace for the invalid header', async () =>
          spans().some(({ name, parentSpanId }) => name === span.name && !parentSpanId),
        );
        await eventually(
          'the metrics',
          async () => metric('vault.route.read.secret-_count')?.sum.dataPoints[0].asDouble === 2,
        );
        assert.equal(metric('vault.core.unsealed').gauge.dataPoints[0].asDouble, 1);
        assert.ok(
          metric('vault.core.handle_request').gauge.dataPoints.some((point) => attributesOf(point).quantile === '0.99'),
        );
        for (const { headers, message } of received) {
          assert.deepEqual([headers['content-type'], headers['x-api-key']], [contentType, 'k']);
          const resource = attributesOf((message.resourceSpans ?? message.resourceMetrics)[0].resource);
          assert.deepEqual([resource['service.name'], resource['deployment.environment.name']], ['secrets', 'test']);
        }
        assert.doesNotMatch(JSON.stringify(received), /canary/);
      },
    ));

it('keeps sending traces to a collector that rejects metrics, and warns once', () =>
  withServer({ OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${ports.http}/traces-only` }, async (read, server) => {
    await eventually(
      'three rejections',
      async () => received.filter(({ path }) => path.endsWith('metrics')).length > 3,
    );
    await read({ traceparent: `00-${TRACE}-${PARENT}-01` });
    await eventually('the span', async () => spanIn(TRACE));
    assert.equal(server.process.log.match(/failed to export telemetry/g).length, 1);
  }));

it('samples as configured, sends one signal alone, and flushes at shutdown', async () => {
  const env = {
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `http://127.0.0.1:${ports.http}/own/traces`,
    OTEL_TRACES_SAMPLER: 'parentbased_always_off',
    OTEL_BSP_SCHEDULE_DELAY: '600000',
  };
  await withServer(env, async (read) => {
    await read({});
    await read({ traceparent: `00-${TRACE}-${PARENT}-01` });
  });
  await eventually('the span', async () => spanIn(TRACE));
  assert.deepEqual([received.map(({ path }) => path), spans().length], [['/own/traces'], 1]);
});
