import { TemplateError } from '@coffer/go-template';
import { ManualClock } from '@coffer/testing';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { TestServer } from '../test-server.fixture.ts';
import { AgentTemplate } from './agent-template.ts';
import { TemplateRunner } from './template-runner.ts';

describe('a template', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());

  it('is tried again after a failure, though no secret changes', async () => {
    const clock = new ManualClock();
    const world = server.world(clock);
    const ignore = (): void => undefined;
    const runner = new TemplateRunner(USUAL_SETTINGS, world, { refused: ignore, allDone: ignore, gaveUp: ignore });
    const source = { contents: 'a', failsOnMissingKey: false, denied: [] };
    const template = new AgentTemplate(source, { destination: '/a', renewalThreshold: 0.9 }, world);
    let attempts = 0;
    // As `writeToFile` on a full disk, or a `plugin` whose service is away.
    const take = (): Promise<void> => (++attempts < 3 ? Promise.reject(new TemplateError('no')) : Promise.resolve());
    runner.use([{ name: 'a', template, waitSeconds: 0, waitSecondsMax: 0, take }]);
    runner.useToken('t');
    for (let seconds = 0; seconds < 100; seconds++) await clock.advance(1000);
    runner.stop();
    expect(attempts).toBe(3);
  });

  it('waits for further changes of a secret that changes all the time, but not for ever', async () => {
    const clock = new ManualClock();
    const world = server.world(clock);
    let count = 0;
    server.answer = ({ request }) =>
      request.includes('/kv/') ? { body: { data: { count: ++count } } } : { status: 400, body: { errors: [] } };
    const taken: number[] = [];
    const ignore = (): void => undefined;
    // It is looked at every second, and differs each time.
    const settings = { ...USUAL_SETTINGS, staticIntervalSeconds: 1 };
    const runner = new TemplateRunner(settings, world, { refused: ignore, allDone: ignore, gaveUp: ignore });
    const source = {
      contents: '{{ with secret "kv/a" }}{{ .Data.count }}{{ end }}',
      failsOnMissingKey: false,
      denied: [],
    };
    runner.use([
      {
        name: 'a',
        template: new AgentTemplate(source, { destination: '/a', renewalThreshold: 0.9 }, world),
        waitSeconds: 5,
        waitSecondsMax: 20,
        take: (text) => Promise.resolve(void taken.push(Number(text))),
      },
    ]);
    runner.useToken('t');
    while (taken.length === 0) await clock.advance(100);
    const startedMs = clock.nowMs();
    while (taken.length < 2 && clock.nowMs() - startedMs < 100_000) await clock.advance(100);
    runner.stop();
    expect(taken).toHaveLength(2);
    expect(clock.nowMs() - startedMs).toBeGreaterThan(15_000);
  });
});
