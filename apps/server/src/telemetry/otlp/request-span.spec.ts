import { AlwaysOffSampler, AlwaysOnSampler, TracerProvider } from '@opentelemetry/sdk-trace';
import type { ReadableSpan, Sampler } from '@opentelemetry/sdk-trace';
import { currentSpan, traced } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import { SPANS_PER_NAME_MAX, traceRequest } from './request-span.ts';

const REQUEST = { id: 'r1', operation: 'read', headers: {} } as Request;
const done = (): Promise<void> => Promise.resolve();

function recorder(sampler: Sampler = new AlwaysOnSampler()) {
  const ended: ReadableSpan[] = [];
  const processor = {
    onStart: () => undefined,
    onEnd: (span: ReadableSpan) => void ended.push(span),
    forceFlush: done,
    shutdown: done,
  };
  const tracer = new TracerProvider({ sampler, spanProcessors: [processor] }).getTracer('test');
  const serve = <T>(work: () => Promise<T>): Promise<T> => traceRequest(tracer, REQUEST, work);
  return { ended, serve, names: () => ended.map(({ name }) => name) };
}

it('limits the spans of one name, counts the rest, and keeps a later call', async () => {
  const { ended, serve, names } = recorder();
  await serve(async () => {
    for (let count = 0; count < SPANS_PER_NAME_MAX + 5; count++) await traced('storage get', done);
    await traced('database NewUser', done);
  });
  expect(names()).toEqual([...Array<string>(SPANS_PER_NAME_MAX).fill('storage get'), 'database NewUser', 'read']);
  expect(ended.at(-1)?.attributes['coffer.dropped_spans']).toBe(5);
});

it('adds no span for work that outlives its request', async () => {
  const { serve, names } = recorder();
  const { promise: answered, resolve } = Promise.withResolvers<undefined>();
  const { later } = await serve(() => Promise.resolve({ later: answered.then(() => traced('http request', done)) }));
  resolve(undefined);
  await later;
  expect(names()).toEqual(['read']);
});

it('keeps a request that is not sampled out of the span in which it starts', async () => {
  const unsampled = recorder(new AlwaysOffSampler());
  expect(await recorder().serve(() => unsampled.serve(() => Promise.resolve(currentSpan())))).toBeUndefined();
});

it.each([
  (): Promise<void> => Promise.reject(new Error('password')),
  (): Promise<void> => {
    throw new Error('password');
  },
])('marks a failed call without its message, and passes the error on (%#)', async (work) => {
  const { ended, serve } = recorder();
  await expect(serve(async () => traced('ldap bind', work))).rejects.toThrow('password');
  expect(ended[0]).toMatchObject({ name: 'ldap bind', events: [] });
  expect(ended[0]?.status).toEqual({ code: 2 });
});
