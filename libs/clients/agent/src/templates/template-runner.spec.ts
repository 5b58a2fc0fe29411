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
    const take = (): Promise<boolean> =>
      ++attempts < 3 ? Promise.reject(new TemplateError('no')) : Promise.resolve(true);
    runner.use([{ name: 'a', template, waitSeconds: 0, waitSecondsMax: 0, take }]);
    runner.useToken('t');
    for (let seconds = 0; seconds < 100; seconds++) await clock.advance(1000);
    runner.stop();
    expect(attempts).toBe(3);
  });

  it('is written beside the others of its pass, and its command waits for all of them', async () => {
    const clock = new ManualClock();
    const world = server.world(clock);
    const ignore = (): void => undefined;
    const runner = new TemplateRunner(USUAL_SETTINGS, world, { refused: ignore, allDone: ignore, gaveUp: ignore });
    const source = { contents: 'a', failsOnMissingKey: false, denied: [] };
    const template = new AgentTemplate(source, { destination: '/a', renewalThreshold: 0.9 }, world);
    const writes: ((isChanged: boolean) => void)[] = [];
    const take = (): Promise<boolean> => new Promise((resolve) => writes.push(resolve));
    let runs = 0;
    const run = (): Promise<void> => Promise.resolve(void runs++);
    const command = { key: 'reload', run };
    runner.use(['a', 'b'].map((name) => ({ name, template, waitSeconds: 0, waitSecondsMax: 0, take, command })));
    runner.useToken('t');
    await clock.advance(1);
    expect(writes).toHaveLength(2);
    for (const finish of writes) {
      expect(runs).toBe(0);
      finish(true);
      await clock.advance(1);
    }
    runner.stop();
    expect(runs).toBe(1);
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
        take: (text) => Promise.resolve(taken.push(Number(text)) > 0),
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

describe('the commands of templates', () => {
  const server = new TestServer();
  const failing = new Set<string>();
  let clock: ManualClock, runner: TemplateRunner, events: string[], version: number;
  beforeAll(() => server.open());
  afterAll(() => server.close());
  afterEach(() => runner.stop());

  function start(...templates: (readonly [name: string, secret: string, command?: string, wait?: number])[]): void {
    [clock, events, version] = [new ManualClock(), [], 1];
    failing.clear();
    server.answer = ({ request }) =>
      /v1\/kv\/[ab]/.test(request)
        ? { body: { data: { version }, lease_duration: 3600 } }
        : { status: 404, body: { errors: [] } };
    const world = server.world(clock);
    const ignore = (): void => undefined;
    runner = new TemplateRunner(USUAL_SETTINGS, world, { refused: ignore, allDone: ignore, gaveUp: ignore });
    runner.use(
      templates.map(([name, secret, key, wait = 0]) => {
        const source = { contents: `{{ (secret "kv/${secret}").Data.version }}`, failsOnMissingKey: false, denied: [] };
        return {
          name,
          template: new AgentTemplate(source, { destination: name, renewalThreshold: 0.9 }, world),
          waitSeconds: wait,
          waitSecondsMax: wait,
          command: key ? { key, run: () => Promise.resolve(void events.push(key)) } : undefined,
          take: (text) =>
            failing.has(name)
              ? Promise.reject(new TemplateError('full'))
              : Promise.resolve(events.push(name + text) > 0),
        };
      }),
    );
    runner.useToken('t');
  }

  /** The events up to one, while the clock stands still. */
  async function upTo(event: string): Promise<string[]> {
    while (!events.includes(event)) await clock.advance(0);
    await clock.advance(0);
    return events.splice(0);
  }

  it('run once each, after all files, also where these come from different secrets', async () => {
    start(['crt', 'a', 'reload'], ['ca', 'a', 'reload'], ['other', 'a', 'notify'], ['key', 'b']);
    expect((await upTo('notify')).slice(4)).toEqual(['reload', 'notify']);
    version++;
    runner.useToken('next');
    expect((await upTo('notify')).slice(4)).toEqual(['reload', 'notify']);
  });

  it('do not wait for an unrelated template that fails', async () => {
    start(['missing', 'none', 'reload'], ['broken', 'b'], ['crt', 'a', 'reload']);
    failing.add('broken');
    expect(await upTo('reload')).toEqual(['crt1', 'reload']);
  });

  it('wait a limited time for a failing template with the same secret, and run again once it is written', async () => {
    start(['crt', 'a', 'reload'], ['key', 'a']);
    failing.add('key');
    expect(await upTo('crt1')).toEqual(['crt1']);
    await clock.advance(10_000);
    expect(await upTo('reload')).toEqual(['reload']);
    failing.clear();
    await clock.advance(60_000);
    expect(await upTo('reload')).toEqual(['key1', 'reload']);
  });

  it('wait for a template with the same secret and a longer wait', async () => {
    start(['crt', 'a', 'reload'], ['key', 'a', '', 30]);
    await upTo('reload');
    version++;
    runner.refresh();
    expect(await upTo('crt2')).toEqual(['crt2']);
    await clock.advance(29_000);
    expect(events).toEqual([]);
    await clock.advance(1000);
    expect(await upTo('reload')).toEqual(['key2', 'reload']);
  });
});
